using Cluster.Contracts;
using Cluster.Contracts.V1;
using Cluster.Gateway.Clients;
using Cluster.Hosting.Lifetime;
using Cluster.Hosting.Workers;
using Google.Protobuf;
using Ipld;
using Microsoft.Extensions.Logging;

namespace Cluster.Gateway.Adder;

/// <summary>
/// Stores the leaves of one request as pieces that continue a chain. The next piece arrives while the holders sync and pin the one
/// before. Pieces are committed in their order and one at a time, so a crash costs at most two. Not thread-safe.
/// </summary>
/// <param name="peer">Clients of the services.</param>
/// <param name="parameters">The options of the upload, with the length of its file.</param>
/// <param name="state">The upload before the request.</param>
/// <param name="start">The position of the first leaf. The pieces that begin there or later are replaced.</param>
/// <param name="logger">Logger of the facility <c>adder</c>.</param>
internal sealed class PieceWriter(ServiceClients peer, AddParameters parameters, ResumableState state, long start, ILogger logger)
    : IBlockSink, IAsyncDisposable
{
    private readonly long _pieceBytes = DeltaFormat.GetPieceBytes(parameters.Length);

    // The request has the memory of one upload, so its two pieces share it.
    private readonly ByteWindow _window = new(MemoryBudget.UploadWindowBytes);
    private IEnumerable<ByteString> _peers = state.Peers;
    private PieceProducer? _piece;
    private Task _committing = Task.CompletedTask;

    /// <summary>The chain with the new pieces. They are all committed once <see cref="CompleteAsync"/> has returned.</summary>
    public List<FileSpan> Spans { get; } = [.. state.Spans.Where(span => span.Start < start)];

    /// <summary>The position after the last leaf.</summary>
    public long End { get; private set; } = start;

    public async ValueTask WriteAsync(IpldBlock block, CancellationToken cancellationToken)
    {
        var isFull = _piece?.Span is { } open && (End - open.Start >= _pieceBytes || open.Leaves == DeltaFormat.MaxPieceLeaves);
        if (isFull || _committing.IsFaulted)
            await EndPieceAsync(cancellationToken);

        // The peers need room for the rest of the file, because the later pieces follow this one.
        _piece ??= new(peer, parameters with { Delta = DeltaPart.Piece, Length = parameters.Length - End }, logger, _window)
        {
            Span = new() { Previous = Spans.LastOrDefault()?.Piece ?? ByteString.Empty, Start = End },
            FirstPeers = _peers,
        };
        await _piece.WriteAsync(block, cancellationToken);
        _piece.Span!.Leaves++;
        End += new FileLeaf(block.Cid, block.Data.Length).ContentLength;
    }

    /// <summary>Returns when all leaves are in committed pieces.</summary>
    public async Task CompleteAsync(CancellationToken cancellationToken)
    {
        await EndPieceAsync(cancellationToken);
        await _committing;
    }

    public async ValueTask DisposeAsync()
    {
        if (_piece is not null)
            await _piece.DisposeAsync();

        // The request has got this error already, or has failed for another reason. The next request must find the commit's outcome.
        await _committing.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }

    private static async Task CommitAsync(PieceProducer piece, Pin pin, CancellationToken cancellationToken)
    {
        await using (piece)
            await piece.CommitAsync(pin, cancellationToken);
    }

    /// <summary>Begins the commit of the open piece, when that of the one before has succeeded.</summary>
    private async Task EndPieceAsync(CancellationToken cancellationToken)
    {
        await _committing;
        if (_piece is not { Span: { } span } piece)
            return;
        span.Piece = piece.Node.Cid.ToByteString();
        span.End = End;
        Spans.Add(span);
        _peers = [.. piece.Session.AllocatedPeers.Select(static id => id.ToByteString())];
        var pin = await piece.SealAsync(cancellationToken);
        _piece = null;
        _committing = CommitAsync(piece, pin, cancellationToken);
    }
}
