using Cluster.Pinset;
using Cluster.Pinset.RaftStore;
using Cluster.Storage;
using Libp2p;

namespace Cluster.Consensus.RaftReplication;

/// <summary>
/// Holds a state that was fetched from the leader until Raft wants it. It is written beside the present one and activated by one synced write, so that a kill
/// leaves the old or the new state.
/// </summary>
internal sealed class RaftStateInstaller(PinStore store) : IDisposable
{
    private readonly Lock _lock = new();
    private FetchedState? _ready;

    /// <summary>Called when a state is missing; starts to fetch one unless that goes on already.</summary>
    internal Action? Fetch { get; set; }

    /// <summary>Whether a state is there that has all entries up to an index. Otherwise one is fetched.</summary>
    internal bool IsReady(long index)
    {
        lock (_lock)
        {
            if (_ready is { } fetched && fetched.Applied >= index)
                return true;
            _ready?.Dispose();
            _ready = null;
        }

        Fetch?.Invoke();
        return false;
    }

    /// <summary>Takes a complete state.</summary>
    internal void Offer(FetchedState state)
    {
        lock (_lock)
        {
            _ready?.Dispose();
            _ready = state;
        }
    }

    /// <summary>Makes the state the present one; returns the index of its last entry.</summary>
    /// <param name="position">Where the log starts now.</param>
    internal long Install(RaftPosition position)
    {
        FetchedState fetched;
        lock (_lock)
        {
            fetched = _ready ?? throw new InvalidOperationException("no state was fetched");
            _ready = null;
        }

        using (fetched)
        {
            fetched.Activate(store.Database, position with { Applied = fetched.Applied }, Continues(RaftStateRows.ReadPosition(store).Applied, fetched.Applied));
            return fetched.Applied;
        }
    }

    /// <summary>Whether a fetched state follows from the present one. An imported pinset begins a log of its own: what it lacks was not unpinned.</summary>
    private static bool Continues(long present, long fetched) =>
        present != OfflineRaftState.FirstIndex && fetched >= present && fetched / OfflineRaftState.FirstIndex == present / OfflineRaftState.FirstIndex;

    /// <inheritdoc/>
    public void Dispose()
    {
        lock (_lock)
        {
            _ready?.Dispose();
            _ready = null;
        }
    }
}

/// <summary>A state beside the present one.</summary>
/// <param name="replacement">Its pins.</param>
/// <param name="applied">Index of the last entry that it contains.</param>
/// <param name="lastWrites">The last write of each peer.</param>
internal sealed class FetchedState(PinReplacement replacement, long applied, IReadOnlyList<KeyValuePair<PeerId, RaftWriteId>> lastWrites) : IDisposable
{
    private readonly TaskCompletionSource _gone = new(TaskCreationOptions.RunContinuationsAsynchronously);

    internal long Applied { get; } = applied;

    /// <summary>Completes when the state was installed or discarded.</summary>
    internal Task Gone => _gone.Task;

    internal void Activate(Database database, RaftPosition position, bool isContinuation)
    {
        using (var batch = new WriteBatch())
        {
            RaftStateRows.Write(batch, replacement.DagKeyPrefix, position);
            foreach (var (peer, write) in lastWrites)
                RaftStateRows.Write(batch, replacement.DagKeyPrefix, peer, write);
            database.Write(batch, Durability.Buffered); // durable with the synced write that follows
        }

        if (isContinuation)
            replacement.FinishAsContinuation();
        else
            replacement.Finish();
    }

    public void Dispose()
    {
        replacement.Dispose();
        _gone.TrySetResult();
    }
}
