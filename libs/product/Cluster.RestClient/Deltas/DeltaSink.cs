using Cluster.Contracts;
using Ipld;
using Libp2p;

namespace Cluster.RestClient;

/// <summary>
/// Drops the blocks that the cluster has, and sends the new leaves in pieces. One piece is filled while the one before it is sent. The
/// blocks with links wait for the last request, because they would make a piece incomplete. Not thread-safe.
/// </summary>
internal sealed class DeltaSink(KnownBlockSet known, Task listing, DeltaRequests requests, DeltaOptions options)
    : IBlockSink, IAsyncDisposable
{
    /// <summary>The bytes of the blocks that are kept because the rest of the list may name them. Beyond that, the import waits.</summary>
    private const int MaxUndecidedBytes = 64 << 20;

    private readonly Queue<IpldBlock> _undecided = new();
    private readonly CancellationTokenSource _stopping = new();
    private readonly CarSpool _nodes = new();
    private CarSpool _leaves = new();
    private CarSpool _piece = new();
    private Task _sending = Task.CompletedTask;
    private int _blocks;
    private long _doneBytes;
    private long _undecidedBytes;

    /// <summary>The bytes of the distinct blocks.</summary>
    public long TotalBytes { get; private set; }

    public async ValueTask WriteAsync(IpldBlock block, CancellationToken cancellationToken)
    {
        if (_sending.IsCompleted)
            await _sending;
        var isFirst = known.TryMeet(block.Cid);
        if (isFirst && ++_blocks > DeltaFormat.MaxBlocks)
            throw new FullUploadException($"the content has more than {DeltaFormat.MaxBlocks} blocks");
        TotalBytes += isFirst ? block.Data.Length : 0;
        if (!isFirst || known.Contains(block.Cid))
        {
            Advance(block.Data.Length);
        }
        else if (!listing.IsCompleted && (_undecidedBytes += block.Data.Length) <= MaxUndecidedBytes)
        {
            _undecided.Enqueue(new(block.Cid, block.Data.ToArray(), 0));
        }
        else
        {
            _undecided.Enqueue(block);
            await DecideAsync(cancellationToken);
        }
    }

    /// <summary>Returns when only the last request is left to send.</summary>
    public async Task WaitForPiecesAsync(CancellationToken cancellationToken)
    {
        await DecideAsync(cancellationToken);
        await _sending.WaitAsync(cancellationToken);
    }

    /// <summary>Sends the remaining blocks with the root, and returns the peers that have received them.</summary>
    public async Task<IReadOnlyList<PeerId>?> FinishAsync(Cid root, CancellationToken cancellationToken)
    {
        await WaitForPiecesAsync(cancellationToken);
        return await requests.SendRootAsync(root, _leaves, _nodes, Advance, cancellationToken);
    }

    /// <summary>Puts a block into the last request, even if the cluster has it.</summary>
    public ValueTask AddLastAsync(IpldBlock block, CancellationToken cancellationToken) => _nodes.AddAsync(block, cancellationToken);

    public async ValueTask DisposeAsync()
    {
        // A piece is still being sent only if the upload has failed already, and the first error counts.
        await _stopping.CancelAsync();
        await _sending.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        _stopping.Dispose();
        _nodes.Dispose();
        _leaves.Dispose();
        _piece.Dispose();
    }

    /// <summary>Waits for the end of the list, and then drops or sends each kept block.</summary>
    private async ValueTask DecideAsync(CancellationToken cancellationToken)
    {
        await listing;
        while (_undecided.TryDequeue(out var block))
        {
            if (known.Contains(block.Cid))
                Advance(block.Data.Length);
            else
                await SendAsync(block, cancellationToken);
        }
    }

    private async ValueTask SendAsync(IpldBlock block, CancellationToken cancellationToken)
    {
        if (block.Data.Length > CarReader.MaxSectionSize)
            throw new FullUploadException("a block is too large for a CAR file");
        await (DeltaFormat.FitsInPiece(block) ? _leaves : _nodes).AddAsync(block, cancellationToken);
        if (_leaves.Bytes < options.PieceBytes && _leaves.Count < DeltaFormat.MaxPieceLeaves)
            return;
        await _sending.WaitAsync(cancellationToken);
        (_piece, _leaves) = (_leaves, _piece);
        _leaves.Clear();
        _sending = Task.Run(() => requests.SendPiecesAsync(_piece, Advance, _stopping.Token), cancellationToken);
    }

    private void Advance(long bytes) => options.Progress?.Invoke(Interlocked.Add(ref _doneBytes, bytes));
}
