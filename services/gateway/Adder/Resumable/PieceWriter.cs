using Cluster.Contracts;
using Cluster.Contracts.V1;
using Cluster.Gateway.Clients;
using Google.Protobuf;
using Ipld;
using Microsoft.Extensions.Logging;

namespace Cluster.Gateway.Adder;

/// <summary>
/// Stores the leaves of one request as pieces that continue a chain. A piece is committed before the next one begins, so that a crash
/// costs at most one. Not thread-safe.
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
    private IEnumerable<ByteString> _peers = state.Peers;
    private PieceProducer? _piece;

    /// <summary>The chain with the new pieces. They are all committed once <see cref="CompleteAsync"/> has returned.</summary>
    public List<FileSpan> Spans { get; } = [.. state.Spans.Where(span => span.Start < start)];

    /// <summary>The position after the last leaf.</summary>
    public long End { get; private set; } = start;

    public async ValueTask WriteAsync(IpldBlock block, CancellationToken cancellationToken)
    {
        if (_piece?.Span is { } filled && (End - filled.Start >= _pieceBytes || filled.Leaves == DeltaFormat.MaxPieceLeaves))
            await CompleteAsync(cancellationToken);

        // The peers need room for the rest of the file, because the later pieces follow this one.
        _piece ??= new(peer, parameters with { Delta = DeltaPart.Piece, Length = parameters.Length - End }, logger)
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
        if (_piece is not { Span: { } span } piece)
            return;
        span.Piece = piece.Node.Cid.ToByteString();
        span.End = End;
        Spans.Add(span);
        _peers = [.. piece.Session.AllocatedPeers.Select(static id => id.ToByteString())];
        _piece = null;
        await using (piece)
            await piece.FinishAsync(cancellationToken);
    }

    public async ValueTask DisposeAsync()
    {
        if (_piece is not null)
            await _piece.DisposeAsync();
    }
}
