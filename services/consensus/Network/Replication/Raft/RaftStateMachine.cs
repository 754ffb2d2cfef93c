using Cluster.Consensus.Replication;
using Cluster.Pinset;
using Cluster.Pinset.Claims;
using Cluster.Pinset.RaftStore;
using Cluster.Pinset.SystemRecords;
using Cluster.Storage;
using Libp2p;

namespace Cluster.Consensus.RaftReplication;

/// <summary>Bounds of the log's length behind the state.</summary>
/// <param name="TrailingEntries">Entries kept for peers that lag; those further behind get the whole state.</param>
/// <param name="ThresholdEntries">Further entries after which the log is shortened.</param>
/// <param name="TrailingBytes">Bytes that the kept entries may have, about.</param>
internal sealed record RaftTrimming(long TrailingEntries, long ThresholdEntries, long TrailingBytes = 64 << 20);

/// <summary>
/// Applies committed entries to the pinset. The pinset is on disk itself, so a snapshot is no copy of it but only the index up to which the log may be
/// forgotten. Entries are applied without a sync: those that a power failure takes back are still in the log.
/// </summary>
internal sealed class RaftStateMachine
{
    private readonly PinStore _store;
    private readonly Action<Exception> _failed;
    private readonly Dictionary<PeerId, RaftWriteId> _lastWrites = [];
    private RaftPosition _position;
    private volatile RaftIdentity _identity;
    private volatile RaftTermMarks _marks;
    private long _applied;
    private bool _hasForked;
    private int _logReaders;

    /// <param name="store">The pinset.</param>
    /// <param name="failed">Called when an entry cannot be stored or applied. Nothing more is applied then: the peer must start again.</param>
    internal RaftStateMachine(PinStore store, Action<Exception> failed)
    {
        _store = store;
        _failed = failed;
        _position = RaftStateRows.ReadPosition(store);
        _applied = _position.Applied;
        _identity = RaftIdentityRows.Read(store);
        _marks = RaftTermMarks.Read(store);
        Installer = new RaftStateInstaller(store);
    }

    /// <summary>Raised with the former identity, on the thread of the log, before the entry that changed it counts as applied.</summary>
    internal event Action<RaftIdentity>? IdentityChanged;

    /// <summary>Raised once, when <see cref="HasForked"/> becomes true.</summary>
    internal event Action? Forked;

    /// <summary>Whether committed entries of this peer differ from a leader's. It then stays out of Raft until it is restarted.</summary>
    internal bool HasForked => Volatile.Read(ref _hasForked);

    /// <summary>The marks of the applied entries.</summary>
    internal RaftTermMarks Marks => _marks;

    /// <summary>The cluster that the pinset belongs to.</summary>
    internal RaftIdentity Identity => _identity;

    /// <summary>A fetched state that is to replace the present one.</summary>
    internal RaftStateInstaller Installer { get; }

    /// <summary>Index of the last entry that is in the state.</summary>
    internal long Applied => Volatile.Read(ref _applied);

    /// <summary>The last entry that the log no longer has.</summary>
    internal RaftEntryHeader LogStart => new(_position.LogStart, _position.LogStartTerm, 0, false);

    /// <summary>Whether a peer fetches the state.</summary>
    internal bool IsLogRetained => Volatile.Read(ref _logReaders) > 0;

    /// <summary>Keeps the log as it is while a peer fetches the state, so that the entries that follow are still there when it is done.</summary>
    internal void RetainLog() => Interlocked.Increment(ref _logReaders);

    /// <summary>Ends a <see cref="RetainLog"/>.</summary>
    internal void ReleaseLog() => Interlocked.Decrement(ref _logReaders);

    /// <summary>Sets <see cref="HasForked"/>.</summary>
    internal void SetForked()
    {
        if (!Interlocked.Exchange(ref _hasForked, true))
            Forked?.Invoke();
    }

    /// <summary>Compares the leader's state, given by its index and its last writes, with this one before it may replace it.</summary>
    /// <exception cref="RaftForkException">It comes from another log.</exception>
    internal void ThrowIfForkedFrom(long applied, IEnumerable<KeyValuePair<PeerId, RaftWriteId>> lastWrites)
    {
        var common = Math.Min(applied, Applied);
        if (!Marks.DiffersFrom(RaftTermMarks.FromWrites(lastWrites), common))
            return;
        SetForked();
        throw new RaftForkException();
    }

    /// <summary>Tells that the log cannot be written: the peer must start again.</summary>
    internal void Fail(Exception error) => _failed(error);

    /// <summary>Applies entries in one transaction, except those that the state has: one from the leader may be ahead of the log.</summary>
    internal void Apply(IReadOnlyList<RaftLogEntry> entries)
    {
        var last = entries[^1].Header.Index;
        if (last <= _applied)
            return;
        if (entries.Any(entry => entry.Header.PayloadBytes > 0 && entry.Header.Index > _applied))
        {
            Write(entries, last);
            if (!_identity.HasChanges || _lastWrites.ContainsKey(RaftIdentityRows.ClusterOrigin))
                ReadIdentity();
        }

        Volatile.Write(ref _applied, last);
    }

    /// <summary>Makes a fetched state the present one.</summary>
    /// <param name="start">The last entry before the log that follows.</param>
    internal void Install(RaftEntryHeader start)
    {
        var applied = Installer.Install(new RaftPosition(0, start.Index, start.Term));
        _position = new RaftPosition(applied, start.Index, start.Term);
        _marks = RaftTermMarks.Read(_store);
        ReadIdentity();
        Volatile.Write(ref _applied, applied);
    }

    /// <summary>Records that the log no longer has entries up to a given one.</summary>
    internal void MoveLogStart(WriteBatch batch, RaftEntryHeader start)
    {
        _position = new RaftPosition(_applied, start.Index, start.Term);
        RaftStateRows.Write(batch, _store.DagKeyPrefix, _position);
    }

    /// <summary>Carries out one operation.</summary>
    internal static void Apply(PinTransaction transaction, StateOperation operation)
    {
        transaction.KeyId = operation.KeyId;
        switch (operation.Kind)
        {
            case StateOperationKind.Pin when operation.Join != ClaimJoin.None && transaction.Find(operation.Cid) is { } present:
                transaction.Put(JoinRule.Join(operation.Pin!, operation.Join, ClaimRule.GetOwn(present)));
                break;
            case StateOperationKind.Pin:
                transaction.Put(operation.Pin!);
                break;
            case StateOperationKind.Unpin:
                transaction.Remove(operation.Cid, operation.Remover);
                break;
            case StateOperationKind.Review when !transaction.ComputesPins:
                ReviewWithoutClaims(transaction, operation);
                break;
            case StateOperationKind.Strengthen when operation.OnlyRelabels && transaction.Find(operation.Cid) is null:
                break;
            case StateOperationKind.Strengthen when !transaction.ComputesPins:
                transaction.Put(StrengtheningRule.Merge(transaction.Find(operation.Cid), operation.Pin!));
                break;
            case StateOperationKind.Strengthen:
                var shown = transaction.Find(operation.Cid);
                transaction.Put(ClaimRule.Strengthen(shown, operation.Pin!), shown is null ? null : ClaimRule.GetOwn(shown));
                break;
            case StateOperationKind.Review or StateOperationKind.Reallocate or StateOperationKind.Recompute or StateOperationKind.FailRequest
                or StateOperationKind.Expire:
                Apply(transaction, operation, ConditionalWrite.Decide(transaction, operation));
                break;
            case StateOperationKind.UseClaims:
                transaction.ComputesPins = true;
                break;
            default:
                throw OperationKinds.CreateUnknownError(operation.Kind);
        }
    }

    private static void Apply(PinTransaction transaction, StateOperation operation, ConditionalWrite decision)
    {
        if (decision.Removes)
            transaction.Remove(operation.Cid, operation.Remover);
        else if (decision.Written is { } pin)
            transaction.Put(pin, transaction.Find(operation.Cid) is { } shown ? ClaimRule.GetOwn(shown) : null);
    }

    private static void ReviewWithoutClaims(PinTransaction transaction, StateOperation operation)
    {
        transaction.Requests.Touch(operation.Cid);
        if (!transaction.Requests.TryReview(operation.Cid, operation.Time, out var pin))
            return;
        if (pin is null)
            transaction.Remove(operation.Cid, operation.Remover);
        else
            transaction.Put(pin);
    }

    private void ReadIdentity()
    {
        var before = _identity;
        _identity = RaftIdentityRows.Read(_store);
        if (_identity != before)
            IdentityChanged?.Invoke(before);
    }

    private void Write(IReadOnlyList<RaftLogEntry> entries, long last)
    {
        using var transaction = _store.Begin();
        var usedClaims = transaction.ComputesPins = RaftIdentityRows.UsesClaims(_store);
        _lastWrites.Clear();
        foreach (var entry in entries)
        {
            if (entry.Header.PayloadBytes == 0 || entry.Header.Index <= _applied)
                continue;
            var write = RaftEntry.Parse(entry.Payload.Span);

            // A peer has one write on the way at a time and repeats it when the answer is lost. It takes effect once.
            if (!_lastWrites.TryGetValue(write.Origin, out var before))
                before = RaftStateRows.ReadLastWrite(_store, write.Origin);
            if (before.Session == write.Id.Session && before.Number >= write.Id.Number)
                continue;
            foreach (var operation in write.Operations)
                Apply(transaction, operation);
            _lastWrites[write.Origin] = write.Id;
        }

        if (transaction.ComputesPins && !usedClaims)
            _lastWrites[RaftIdentityRows.ClaimsOrigin] = new RaftWriteId(1, 1);
        foreach (var (peer, write) in _lastWrites)
            RaftStateRows.Write(transaction.Batch, transaction.DagKeyPrefix, peer, write);
        RaftStateRows.Write(transaction.Batch, transaction.DagKeyPrefix, _position with { Applied = last });
        var marks = _marks.Add(_lastWrites, transaction.Batch, transaction.DagKeyPrefix);
        transaction.Commit(Durability.Buffered);
        _marks = marks;
    }
}
