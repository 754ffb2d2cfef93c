using Crdt;

namespace Cluster.Consensus.CrdtReplication;

/// <content>Reads the ancestors that a peer sends as one stream. Missing blocks are fetched one by one.</content>
internal sealed partial class BlockFetcher
{
    /// <summary>Number of nodes of a chain that are fetched one by one before the rest is requested as a stream. Normally chains are shorter.</summary>
    internal const int MinChainLength = 4;

    /// <summary>Number of consecutive known nodes after which a stream is ended.</summary>
    internal const int MaxConsecutiveKnownBlocks = 32;

    /// <summary>Blocks that a peer may be expected to bring at a time: many more than a well-made DAG is wide.</summary>
    private const int MaxExpectedBlocks = 1 << 16;

    private const string CompletedText = "all it has";

    private AncestorDownload? _downloads; // one at a time: streams of two peers would overlap
    private TaskCompletionSource? _room;

    private async Task RunAsync(AncestorDownload telling)
    {
        var (blocks, end) = (0, "the rest is here");
        try
        {
            await using (telling)
            {
                for (var old = 0; old < MaxConsecutiveKnownBlocks; blocks++)
                {
                    await WaitForCapacityAsync(telling.Stop.Token);
                    if (await telling.Reader.NextAsync(telling.Stop.Token) is not { } bytes)
                    {
                        end = CompletedText;
                        break;
                    }

                    old = Accept(telling, bytes) ? 0 : old + 1;
                }
            }
        }
        catch (Exception e)
        {
            end = e.Message;
        }

        CrdtLog.AncestorsTold(_logger, telling.Reader.Peer.ToString(), blocks, end);
        lock (_lock)
        {
            var promised = CancelExpected(telling);
            if (promised.Count > 0 && end is CompletedText)
                telling.Reader.MarkFailed();
            foreach (var quest in promised)
                Enqueue(quest);
            _downloads = null;
            DrainIfIdle();
        }

        StartNextRequests();
    }

    /// <summary>Waits until there is room for more; the peer waits meanwhile.</summary>
    private Task WaitForCapacityAsync(CancellationToken cancellationToken)
    {
        lock (_lock)
        {
            if (_unmergedBytes <= MaxUnmergedBytes)
                return Task.CompletedTask;
            if (_room is null or { Task.IsCompleted: true })
                _room = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
            return _room.Task.WaitAsync(cancellationToken);
        }
    }

    /// <summary>Accepts a node and expects those that it links to; returns false if it is known already.</summary>
    /// <exception cref="CrdtFormatException">The node was not expected, or too many are.</exception>
    private bool Accept(AncestorDownload telling, ReadOnlyMemory<byte> bytes)
    {
        var block = BlockId.FromBlock(bytes.Span);
        var (stamp, _, links) = ReadHeader(bytes);
        lock (_lock)
        {
            if (telling.IsCancelled)
                throw new OperationCanceledException();
            if (!telling.Expected.Remove(block))
            {
                telling.Reader.MarkFailed();
                throw new CrdtFormatException($"unexpected or duplicate ancestor {block}");
            }

            if (telling.Expected.Count + links.Count > MaxExpectedBlocks)
                throw new CrdtFormatException($"more than {MaxExpectedBlocks} blocks are expected");
            var isNew = AcceptIfNew(telling, block, stamp, bytes);
            foreach (var link in links)
                Expect(telling, link);
            return isNew;
        }
    }

    /// <summary>Under the lock.</summary>
    private bool AcceptIfNew(AncestorDownload telling, BlockId block, Stamp stamp, ReadOnlyMemory<byte> bytes)
    {
        if (!_known.TryGetValue(block, out var quest))
        {
            if (IsMerged(new(block, stamp)))
                return false;
            _known.Add(block, quest = new BlockRequest(block, telling.Reader.Peer, depth: 0));
        }

        if (quest.State == BlockRequestState.Here)
            return false;
        if (quest.Waiting is { } waiting)
        {
            _queue.Remove(waiting);
            quest.Waiting = null;
        }

        Deliver(quest, bytes);
        return true;
    }

    /// <summary>Expects a block from a peer, and requests it from no other unless that has started. Called under the lock.</summary>
    private void Expect(AncestorDownload telling, NodeRef link)
    {
        var block = link.Id;
        if (telling.Expected.Add(block) && !_known.ContainsKey(block) && !IsMerged(link))
            _known.Add(block, new BlockRequest(block, telling.Reader.Peer, depth: 0) { State = BlockRequestState.Promised });
    }

    /// <summary>Under the lock: expects nothing of a peer any more. Gives what it alone was to bring; this is still known.</summary>
    private List<BlockRequest> CancelExpected(AncestorDownload telling)
    {
        var promised = new List<BlockRequest>();
        foreach (var block in telling.Expected)
        {
            if (_known.TryGetValue(block, out var quest) && quest.State == BlockRequestState.Promised)
                promised.Add(quest);
        }

        telling.Expected.Clear();
        return promised;
    }

    /// <summary>A stream of ancestors from one peer.</summary>
    private sealed class AncestorDownload(IAncestorReader reader) : IAsyncDisposable
    {
        internal IAncestorReader Reader { get; } = reader;

        /// <summary>Blocks that the peer may send: links of those it has sent.</summary>
        internal HashSet<BlockId> Expected { get; } = [];

        internal CancellationTokenSource Stop { get; } = new();

        /// <summary>Whether the stream is no longer needed.</summary>
        internal bool IsCancelled { get; set; }

        public ValueTask DisposeAsync() => Reader.DisposeAsync();
    }
}
