using Cluster.Hosting.Workers;
using Cluster.Pinset.CrdtStore;
using Crdt;
using Libp2p;
using Microsoft.Extensions.Logging;

namespace Cluster.Consensus.CrdtReplication;

/// <summary>
/// Fetches DAG nodes, up to 50 concurrently. Links of a received node are requested before the node is merged, so that a long chain costs one round trip per
/// node but no disk write. For long chains the rest is requested from a peer as one stream. Received but unmerged blocks are limited in bytes; beyond that
/// nothing is requested. The newest request goes first, and requests without a response give way after a while, so that unavailable blocks do not delay
/// available ones.
/// </summary>
internal sealed partial class BlockFetcher : IAsyncDisposable
{
    /// <summary>Maximum number of concurrent fetches.</summary>
    internal const int Workers = 50;

    /// <summary>Time after which a fetch is abandoned until the block is requested again.</summary>
    internal static readonly TimeSpan FetchTimeout = TimeSpan.FromMinutes(2);

    /// <summary>Time for a fetch before others get its turn.</summary>
    private static readonly TimeSpan RequestTurn = TimeSpan.FromSeconds(10);

    internal const long MaxUnmergedBytes = 8 << 20;

    /// <summary>Approximate memory of a pending block in addition to its bytes.</summary>
    private const int OverheadPerBlock = 256;

    /// <summary>Maximum number of queued requests; further ones are dropped and repeated by the next repair.</summary>
    private const int MaxWaiting = 1 << 16;

    private readonly ICrdtNetwork _network;
    private readonly CrdtStoreReader _store;
    private readonly TimeProvider _clock;
    private readonly ILogger _logger;
    private readonly Action<CrdtInput> _deliver;
    private readonly CancellationTokenSource _stop = new();
    private readonly TaskCompletionSource _drained = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly Lock _lock = new();
    private readonly Dictionary<BlockId, BlockRequest> _known = []; // requested and not merged yet
    private readonly LinkedList<BlockRequest> _queue = new();
    private int _active;
    private long _unmergedBytes;

    /// <param name="network">Fetches blocks.</param>
    /// <param name="store">Contains the merged blocks.</param>
    /// <param name="clock">For the timeout.</param>
    /// <param name="logger">Facility <c>crdt</c>.</param>
    /// <param name="deliver">Receives fetched blocks and failures. Called under a lock: it must neither block nor call this object.</param>
    internal BlockFetcher(ICrdtNetwork network, CrdtStoreReader store, TimeProvider clock, ILogger logger, Action<CrdtInput> deliver)
    {
        _network = network;
        _store = store;
        _clock = clock;
        _logger = logger;
        _deliver = deliver;
    }

    /// <summary>State of a requested block.</summary>
    private enum BlockRequestState
    {
        /// <summary>It waits in the queue.</summary>
        Queued,

        /// <summary>It is being fetched.</summary>
        Fetched,

        /// <summary>Expected from a stream of ancestors.</summary>
        Promised,

        /// <summary>It was delivered and is not merged yet.</summary>
        Here,
    }

    /// <summary>Requests blocks. Those that are requested already, merged, or waiting to be merged are skipped.</summary>
    internal void Request(IReadOnlyList<(BlockId Block, PeerId? From)> blocks)
    {
        if (blocks.Count == 0)
            return;
        lock (_lock)
        {
            foreach (var (block, from) in blocks)
            {
                if (_known.TryGetValue(block, out var quest))
                    quest.From ??= from;
                else if (!IsMerged(new(block)))
                    Enqueue(new BlockRequest(block, from, depth: 0));
            }
        }

        StartNextRequests();
    }

    /// <summary>Releases a block that was merged or is no longer needed.</summary>
    internal void OnDone(BlockId block, int bytes)
    {
        lock (_lock)
        {
            _known.Remove(block);
            _unmergedBytes -= bytes + OverheadPerBlock;
            if (_unmergedBytes <= MaxUnmergedBytes)
                _room?.TrySetResult();
        }

        StartNextRequests();
    }

    /// <summary>Takes up all room, so that no further block is requested until <see cref="Resume"/>.</summary>
    internal void Pause()
    {
        lock (_lock)
            _unmergedBytes += MaxUnmergedBytes + 1;
    }

    internal void Resume()
    {
        lock (_lock)
        {
            _unmergedBytes -= MaxUnmergedBytes + 1;
            _room?.TrySetResult();
        }

        StartNextRequests();
    }

    /// <summary>Removes queued requests and cancels streams of ancestors.</summary>
    internal void Clear()
    {
        AncestorDownload? telling;
        lock (_lock)
        {
            foreach (var quest in _queue)
                _known.Remove(quest.Block);
            _queue.Clear();
            if ((telling = _downloads) is not null)
            {
                telling.IsCancelled = true;
                foreach (var quest in CancelExpected(telling))
                    _known.Remove(quest.Block);
            }
        }

        telling?.Stop.Cancel();
    }

    /// <summary>Ends all fetches and waits for their end.</summary>
    public async ValueTask DisposeAsync()
    {
        await _stop.CancelAsync();
        Clear();
        lock (_lock)
            DrainIfIdle();
        await _drained.Task;
    }

    /// <summary>Whether a block is merged. Called under the lock: a block is merged before it is released, so none is missed between the two.</summary>
    private bool IsMerged(NodeRef block) => MerkleCrdt.IsMerged(_store, block);

    /// <summary>Under the lock.</summary>
    private void Enqueue(BlockRequest quest)
    {
        if (_queue.Count >= MaxWaiting || _stop.IsCancellationRequested)
        {
            _known.Remove(quest.Block);
            return;
        }

        _known[quest.Block] = quest;
        quest.State = BlockRequestState.Queued;
        quest.Waiting = _queue.AddFirst(quest);
    }

    /// <summary>Delivers a block. Called under the lock, so that a block is delivered before those that it links to, which would be skipped otherwise.</summary>
    private void Deliver(BlockRequest quest, ReadOnlyMemory<byte> bytes)
    {
        quest.State = BlockRequestState.Here;
        _unmergedBytes += bytes.Length + OverheadPerBlock;
        _deliver(new CrdtInput.BlockReceived(quest.Block, bytes, quest.From));
    }

    /// <summary>Under the lock. After the stop nothing begins any more.</summary>
    private void DrainIfIdle()
    {
        if (_active == 0 && _downloads is null && _stop.IsCancellationRequested)
            _drained.TrySetResult();
    }

    private void StartNextRequests()
    {
        while (true)
        {
            BlockRequest quest;
            lock (_lock)
            {
                if (_stop.IsCancellationRequested || _active == Workers || _unmergedBytes > MaxUnmergedBytes || _queue.Count == 0)
                    return;
                quest = _queue.First!.Value;
                _queue.RemoveFirst();
                quest.Waiting = null;
                quest.State = BlockRequestState.Fetched;
                _active++;
            }

            // Not awaited: errors are delivered or logged, and DisposeAsync waits for the last one.
            _ = Task.Run(() => RunAsync(quest));
        }
    }

    private async Task RunAsync(BlockRequest quest)
    {
        try
        {
            await FetchAsync(quest);
        }
        catch (Exception e)
        {
            CrdtLog.BlockUnavailable(_logger, quest.Block.ToString(), e.Message);
        }

        lock (_lock)
        {
            _active--;
            DrainIfIdle();
        }

        StartNextRequests();
    }

    private async Task FetchAsync(BlockRequest quest)
    {
        ReadOnlyMemory<byte> bytes;
        using var deadline = new Deadline(RequestTurn, _clock, _stop.Token);
        try
        {
            bytes = await _network.FetchAsync(quest.Block.ToCid(), quest.From, deadline.Token);
            if (BlockId.FromBlock(bytes.Span) != quest.Block)
                throw new CrdtFormatException("the received data does not match the CID");
        }
        catch (Exception e)
        {
            GiveUp(quest, deadline.HasExpired, e);
            return;
        }

        lock (_lock)
        {
            // Otherwise a stream of ancestors was faster.
            if (quest.State != BlockRequestState.Fetched)
                return;
            Deliver(quest, bytes);
        }

        ReadAhead(quest, bytes);
    }

    private void GiveUp(BlockRequest quest, bool outOfTime, Exception reason)
    {
        lock (_lock)
        {
            if (quest.State != BlockRequestState.Fetched)
                return;
            quest.TimeRequested += RequestTurn;
            if (outOfTime && quest.TimeRequested < FetchTimeout && !_stop.IsCancellationRequested)
            {
                quest.State = BlockRequestState.Queued;
                quest.Waiting = _queue.AddLast(quest);
                return;
            }

            _known.Remove(quest.Block);
        }

        if (_stop.IsCancellationRequested)
            return;
        CrdtLog.BlockUnavailable(_logger, quest.Block.ToString(), outOfTime ? "nobody gave it in time" : reason.Message);
        _deliver(new CrdtInput.BlockUnavailable(quest.Block));
    }

    private void ReadAhead(BlockRequest quest, ReadOnlyMemory<byte> bytes)
    {
        AncestorDownload? telling = null;
        lock (_lock)
        {
            if (_stop.IsCancellationRequested)
                return;
            NodeRef[] links = [.. ReadHeader(bytes).Links.Where(link => !_known.ContainsKey(link.Id) && !IsMerged(link)).DistinctBy(link => link.Id)];
            if (links.Length == 0)
                return;
            if (quest.Depth + 1 >= MinChainLength && _downloads is null && _network.ReadAncestors([.. links.Select(link => link.Id)], quest.From) is { } reader)
            {
                telling = _downloads = new AncestorDownload(reader);
                foreach (var link in links)
                    Expect(telling, link);
            }
            else
            {
                foreach (var link in links)
                    Enqueue(new BlockRequest(link.Id, quest.From, quest.Depth + 1));
            }
        }

        // Ends by itself as the fetches do.
        if (telling is not null)
            _ = Task.Run(() => RunAsync(telling));
        else
            StartNextRequests();
    }

    /// <summary>Returns the header of a node; an empty one for an invalid one, whose error is reported when it is merged.</summary>
    private static NodeHeader ReadHeader(ReadOnlyMemory<byte> bytes)
    {
        try
        {
            return NodeHeader.Parse(bytes.Span);
        }
        catch (CrdtFormatException)
        {
            return new(default, 0, []);
        }
    }

    /// <summary>A requested block; modified under the lock.</summary>
    /// <param name="block">Its id.</param>
    /// <param name="from">The peer that announced it.</param>
    /// <param name="depth">Number of nodes fetched one by one from the announced head to this one.</param>
    private sealed class BlockRequest(BlockId block, PeerId? from, int depth)
    {
        internal BlockId Block { get; } = block;

        internal PeerId? From { get; set; } = from;

        internal int Depth { get; } = depth;

        internal BlockRequestState State { get; set; }

        /// <summary>Its place in the queue.</summary>
        internal LinkedListNode<BlockRequest>? Waiting { get; set; }

        /// <summary>Time spent on fetches without a result.</summary>
        internal TimeSpan TimeRequested { get; set; }
    }
}
