using Cluster.Consensus.Replication;
using Cluster.Model;
using Cluster.Model.PinningService;
using Cluster.Pinset;
using Cluster.Pinset.Claims;
using Cluster.Pinset.CrdtStore;
using Cluster.Pinset.Records;
using Cluster.Pinset.SystemRecords;
using Cluster.Storage;
using Crdt;
using Ipld;
using Libp2p;
using Microsoft.Extensions.Logging;

namespace Cluster.Consensus.CrdtReplication;

/// <summary>
/// Writes to the replicated set: this peer's operations and inputs of the network, all pending ones in one transaction together with the resulting pinset.
/// Runs on the commit thread unless stated otherwise.
/// </summary>
internal sealed partial class CrdtWriter : IGroupCommitWriter
{
    /// <summary>Bytes of fetched blocks in one transaction, about: some thousand pins. A pin of this peer waits for one such write at most.</summary>
    private const int BytesPerWrite = 896 << 10;

    private readonly PinStore _store;
    private readonly CrdtInputQueue _inbox;
    private readonly ILogger _logger;
    private readonly CrdtStoreReader _reader;
    private readonly PinProjection _projection = new();
    private readonly DeferredRemovals _removals;
    private readonly ConflictCorrector _corrector;
    private readonly Queue<CrdtInput> _retryInputs = new(); // of a write that failed: each goes alone now
    private readonly List<(Cid Cid, bool Pinned)> _applied = [];
    private readonly List<BlockId> _announce = [];
    private readonly List<BlockId> _stored = []; // blocks of other peers since the last notification
    private readonly List<(BlockId Block, PeerId? From)> _wanted = [];
    private MerkleCrdt _core;
    private bool _reloadRequired; // the core's memory differs from the store: it is created again before its next use
    private volatile byte[] _heads = [];
    private volatile CrdtNetworking? _links;

    internal CrdtWriter(PinStore store, CrdtInputQueue inbox, ILogger logger, Func<Func<Cid, bool>>? getResponsibility = null)
    {
        _store = store;
        _inbox = inbox;
        _logger = logger;
        _reader = new CrdtStoreReader(store);
        _core = MerkleCrdt.Open(_reader);
        MigratePins();
        SetStateDue(_core.IsMergingState);
        _removals = new DeferredRemovals(store);
        _corrector = new ConflictCorrector(store, getResponsibility);
        _heads = HeadsBroadcast.Encode(_core.HeadsToBroadcast);
        _missingAfterWrite = [.. _core.Missing];
        CatchUp = new CrdtCatchUp(isEmpty: _core.Heads.Count == 0);
    }

    internal CrdtCatchUp CatchUp { get; }

    /// <summary>Whether other peers are known. For any thread.</summary>
    internal bool KnowsPeers => _links is { Network.KnowsPeers: true };

    public ulong Sequence => _store.Totals.Sequence;

    /// <summary>The committed heads as a broadcast; empty without heads. For any thread.</summary>
    internal ReadOnlyMemory<byte> Heads => _heads;

    /// <summary>From now on blocks are fetched and heads announced. For any thread, once.</summary>
    internal void Connect(CrdtNetworking links) => _links = links;

    public ulong Write(IReadOnlyList<CommitRequest> requests)
    {
        Reopen();
        var inputs = NextInputs(requests);
        if (inputs is [CrdtInput.ReplaceState replace])
        {
            Replace(replace);
            inputs = [];
        }

        var output = new CrdtOutput();
        ulong sequence;
        try
        {
            sequence = WriteAsOne(inputs, requests, output);
        }
        catch (Exception e)
        {
            Recover(inputs, alone: requests.Count == 0, e);
            if (requests.Count == 0 || inputs.Count == 0 || e is StorageException)
                throw;

            // A network input may be the cause: this peer's operations must not fail for it.
            inputs = [];
            output = new CrdtOutput();
            try
            {
                Reopen();
                sequence = WriteAsOne(inputs, requests, output);
            }
            catch (Exception second)
            {
                Recover(inputs, alone: false, second);
                throw;
            }
        }

        Written(inputs, output);
        return sequence;
    }

    public void OnCommitted()
    {
        if (_announce.Count > 0)
            Announce();
        if (_stored.Count > 0)
            NotifyStored();
        if (_logger.IsEnabled(LogLevel.Information))
        {
            foreach (var (cid, pinned) in _applied)
            {
                if (SystemRecordKinds.IsRecord(cid.Bytes))
                    continue;
                if (pinned)
                    CrdtLog.PinAdded(_logger, cid);
                else
                    CrdtLog.PinRemoved(_logger, cid);
            }
        }

        _applied.Clear();
    }

    /// <summary>Completes a successful write.</summary>
    private void Written(List<CrdtInput> inputs, CrdtOutput output)
    {
        foreach (var input in inputs)
            Complete(input);
        PublishHistory();
        if (_logger.IsEnabled(LogLevel.Debug))
            output.Merged.ForEach(block => CrdtLog.Merged(_logger, block.ToString()));
        _heads = HeadsBroadcast.Encode(_core.HeadsToBroadcast);
        _missingAfterWrite = [.. _core.Missing];
        _announce.AddRange(output.Broadcast.Where(_core.HeadsToBroadcast.Contains));
        Fetch(output.Merged);
        if (_corrector.IsDue(_core))
            _inbox.SignalWriter();
        CatchUp.OnWritten(inputs, _core.IsFetching);
        if (inputs.Count > 0)
            _stored.AddRange(output.Merged);
    }

    /// <summary>Requests missing blocks. An error here does not affect the write, which is durable already.</summary>
    private void Fetch(List<BlockId> merged)
    {
        if (_wanted.Count == 0)
            return;
        try
        {
            // Most missing ancestors of a long chain were merged in the same write.
            var here = merged.ToHashSet();
            _wanted.RemoveAll(wanted => here.Contains(wanted.Block));
            if (_wanted.Count > 0)
                CrdtLog.Requesting(_logger, _wanted.Count);
            _links?.Fetcher.Request(_wanted);
        }
        catch (Exception e)
        {
            // The block stays marked as missing and is requested again with the next broadcast.
            CrdtLog.FetchFailed(_logger, e.Message);
        }

        _wanted.Clear();
    }

    private List<CrdtInput> NextInputs(IReadOnlyList<CommitRequest> requests)
    {
        bool more;
        List<CrdtInput> inputs;
        if (_retryInputs.Count == 0)
        {
            inputs = _inbox.Dequeue(BytesPerWrite, out more);
        }
        else
        {
            // Never together with a request, which would fail for its sake.
            if (requests.Count > 0)
                RetryNextInput();
            inputs = requests.Count > 0 ? [] : [_retryInputs.Dequeue()];
            more = true;
        }

        if (more)
            _inbox.SignalWriter();
        return inputs;
    }

    private ulong WriteAsOne(List<CrdtInput> inputs, IReadOnlyList<CommitRequest> requests, CrdtOutput output)
    {
        PrepareCore();
        var wasDirty = _core.IsDirty;
        using var transaction = _store.Begin();
        var set = new CrdtTransaction(_store.Database, transaction.Batch, transaction.DagKeyPrefix) { DefersWrites = true };
        foreach (var input in inputs)
            Apply(input, set, output);
        var automatic = new AutomaticWrites(set, transaction) { ReplacesAdditions = ReplacesAdditions?.Invoke() == true };
        automatic.Resolve(output);
        if (_removals.Reorder(_core, set, transaction.Batch, output.Changes))
            _inbox.SignalWriter();
        _projection.Add(output.Changes);
        var nodes = new DagNodeWriter(_core, set, output);
        var write = new LocalWrite(transaction, set, automatic, nodes, output);
        List<StateOperation>? conditional = null;
        var strengthens = requests.Any(request => request.Operations.Any(operation => operation.Kind == StateOperationKind.Strengthen));
        var joins = requests.Any(request => request.Operations.Any(operation => operation.Join != ClaimJoin.None));
        if (strengthens || (joins && output.Changes.Count > 0))
            Project(write);
        var claims = joins ? new Dictionary<Cid, Pin?>() : null;
        foreach (var request in requests)
        {
            for (var i = 0; i < request.Operations.Count; i++)
            {
                var key = CrdtPinEntry.FromCid(request.Operations[i].Cid);
                var joined = claims is null ? null : Join(request.Operations[i], claims, transaction);
                switch (request.Operations[i].Kind)
                {
                    case StateOperationKind.Pin when RequestedContent.IsOwned(request.Operations[i].Pin!):
                        automatic.Withdraw(key, request.Values![i], nodes);
                        break;
                    case StateOperationKind.Pin:
                        automatic.Put(key, joined is { } changed ? CrdtConsensus.ValueOf(changed) : request.Values![i], nodes);
                        break;
                    case StateOperationKind.Unpin:
                        automatic.Unpin(key, _core, nodes, GetNote(request.Operations[i]));
                        _removals.ApplyLocalRemoval(key, output.Changes);
                        break;
                    case StateOperationKind.Strengthen when !request.Operations[i].OnlyRelabels:
                        break;
                    case StateOperationKind.Review or StateOperationKind.Reallocate or StateOperationKind.Recompute
                        or StateOperationKind.FailRequest or StateOperationKind.Expire or StateOperationKind.Strengthen:
                        (conditional ??= []).Add(request.Operations[i]);
                        break;
                    default:
                        throw OperationKinds.CreateUnknownError(request.Operations[i].Kind);
                }
            }
        }

        if (strengthens)
            Strengthen(requests, write);
        Project(write);
        if (conditional is not null)
            Decide(conditional, write);
        Correct(write);
        set.Flush();

        // The tracker acts on these changes and remembers its position: they must be durable.
        var sequence = transaction.Batch.Count == 0
            ? transaction.Sequence
            : transaction.Commit(output.Merged.Count > 0 || output.Changes.Count > 0 ? Durability.Synced : Durability.Buffered);
        if (wasDirty && !_core.IsDirty)
            CrdtLog.MarkedClean(_logger);
        return sequence;
    }

    private void Apply(CrdtInput input, CrdtTransaction set, CrdtOutput output)
    {
        var wanted = output.Fetches.Count;
        PeerId? from = null;
        switch (input)
        {
            case CrdtInput.HeadsReceived announcement:
                from = announcement.Author;
                ProcessHeads(announcement, set, output);
                break;
            case CrdtInput.BlockReceived arrived:
                from = arrived.From;
                try
                {
                    _core.BlockArrived(set, arrived.Block, arrived.Bytes, output);
                }
                catch (CrdtFormatException e) when (!IsNode(arrived.Bytes))
                {
                    // The bytes match the hash but are not a valid node. The traversal continues without it.
                    CrdtLog.BadBlock(_logger, arrived.Block.ToString(), e.Message);
                    MarkUnavailable(set, arrived.Block);
                }

                break;
            case CrdtInput.BlockUnavailable unavailable:
                MarkUnavailable(set, unavailable.Block);
                break;
            case CrdtInput.Step step:
                step.Run(_core, set, output);
                break;
            case CrdtInput.Rebroadcast:
                SuggestLimit(set);
                _corrector.OnIntervalElapsed();
                _core.Rebroadcast(output);
                _core.RetryMissing(output);
                break;
            case CrdtInput.Repair:
                Repair(set, output);
                break;
        }

        for (var i = wanted; i < output.Fetches.Count; i++)
            _wanted.Add((output.Fetches[i], from));
    }

    private void MarkUnavailable(CrdtTransaction set, BlockId block)
    {
        var wasDirty = _core.IsDirty;
        _core.BlockUnavailable(set, block);
        if (!wasDirty && _core.IsDirty)
            CrdtLog.MarkedDirty(_logger, block.ToString());
    }

    private static bool IsNode(ReadOnlyMemory<byte> bytes)
    {
        try
        {
            DagNode.Parse(bytes);
            return true;
        }
        catch (CrdtFormatException)
        {
            return false;
        }
    }

    private void ProcessHeads(CrdtInput.HeadsReceived announcement, CrdtTransaction set, CrdtOutput output)
    {
        try
        {
            var heads = HeadsBroadcast.Parse(announcement.Message.Span);
            CrdtLog.Heads(_logger, CrdtLog.HeadsReceived, heads);
            _core.HeadsReceived(set, heads, output);
        }
        catch (CrdtFormatException e)
        {
            CrdtLog.BadAnnouncement(_logger, announcement.Author.ToString(), e.Message);
        }
    }

    private void Repair(CrdtTransaction set, CrdtOutput output)
    {
        if (_core.Missing.Count > 0)
        {
            CrdtLog.Repairing(_logger, _core.Missing.Count);
            _core.RetryMissing(output);
            return;
        }

        if (_core.IsDirty)
            _core.MarkClean(set);
        CrdtLog.StoreIsClean(_logger);
    }

    private void Announce()
    {
        BlockId[] heads = [.. _announce.Distinct()];
        _announce.Clear();
        CrdtLog.Heads(_logger, CrdtLog.Broadcasting, heads);
        try
        {
            _links?.Network.Announce(HeadsBroadcast.Encode(heads));
        }
        catch (Exception e)
        {
            CrdtLog.AnnounceFailed(_logger, e.Message);
        }

        try
        {
            // This peer's own broadcasts count as received.
            _core.HeadsReceived(_reader, heads, new CrdtOutput());
        }
        catch (Exception e)
        {
            // The write is durable and acknowledged; only the log can report this error.
            CrdtLog.AnnounceFailed(_logger, e.Message);
            _reloadRequired = true;
        }
    }

    private void NotifyStored()
    {
        try
        {
            _links?.Network.Stored([.. _stored]);
        }
        catch (Exception e)
        {
            // The caller repeats its request.
            CrdtLog.AnnounceFailed(_logger, e.Message);
        }

        _stored.Clear();
    }

    private void Replace(CrdtInput.ReplaceState replace)
    {
        // Reload after the response, which must be sent even if the store cannot be read.
        _reloadRequired = true;
        try
        {
            var count = replace.Replacement.Finish();
            _links?.Fetcher.Clear();

            // The caller may read the heads before the reload has set them, and must not get those of the replaced set.
            _heads = [];
            replace.Done.SetResult(count);
        }
        catch (Exception e)
        {
            replace.Done.SetException(e);
            Reopen();
            return;
        }

        Reopen();
        _announce.AddRange(_core.HeadsToBroadcast);
    }

    private void Complete(CrdtInput input)
    {
        if (input is CrdtInput.BlockReceived arrived)
            _links?.Fetcher.OnDone(arrived.Block, arrived.Bytes.Length);
        (input as CrdtInput.Step)?.Done.TrySetResult();
    }

    /// <summary>A pinset without a DAG was written when this peer was alone: its pins become the first nodes.</summary>
    private void MigratePins()
    {
        if (_core.Heads.Count > 0 || _core.Missing.Count > 0 || _store.IsEmpty)
            return;
        using (var snapshot = _store.CreateSnapshot())
        using (var pins = snapshot.List())
        using (var records = snapshot.ListSystemRecords())
        using (var replacement = new CrdtReplacement(_store, (key, error) => CrdtLog.UnreadableEntry(_logger, key, error)))
        {
            while (pins.MoveNext())
                replacement.Add(pins.Current);
            while (records.MoveNext())
                replacement.Add(PinRecord.Read(records.Record));
            CrdtLog.TakenOver(_logger, replacement.Finish());
        }

        _reloadRequired = true;
        Reopen();
    }
}

/// <summary>Network and fetcher of the replicated set.</summary>
internal sealed record CrdtNetworking(ICrdtNetwork Network, BlockFetcher Fetcher);
