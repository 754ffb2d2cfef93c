using System.Buffers;
using System.Buffers.Binary;
using Cluster.Model;
using Cluster.Pinset.Changes;
using Cluster.Pinset.Claims;
using Cluster.Pinset.CrdtStore;
using Cluster.Pinset.History;
using Cluster.Pinset.Journal;
using Cluster.Pinset.Keys;
using Cluster.Pinset.Records;
using Cluster.Pinset.SystemRecords;
using Cluster.Storage;
using Ipld;

namespace Cluster.Pinset;

/// <summary>
/// The pinset on disk: pins by CID, indexes, totals and a change log that are written in one batch. One writer at a time
/// (<see cref="Begin"/>), any number of readers. The change log is compacted as it grows: only the last change of a CID is kept
/// (and the first of an update), and of removals at most <see cref="PinStoreOptions.MaxRemovals"/>, so it never outgrows the pinset.
/// </summary>
public sealed class PinStore
{
    /// <summary>The format of a database that holds a pinset; see <see cref="DatabaseOptions.Format"/>.</summary>
    public static readonly FormatVersion Format = new("consensus", 3)
    {
        Migrations = [new(Version: 3, NameIndexMigration.Run)],
        OldestReadable = 1,
    };

    /// <summary>Name of the folder of the database.</summary>
    public const string FolderName = "consensus";

    private readonly PinStoreOptions _options;
    private readonly ChangeBuffer _recent;
    private volatile StateMetadata _totals;
    private int _replacing;

    private PinStore(Database database, PinStoreOptions options, StateMetadata totals)
    {
        Database = database;
        _options = options;
        _totals = totals;
        _recent = new ChangeBuffer(totals.Sequence);
        Requests = new RequestState(this);
        Owners = new OwnerIndex(this);
        Lists = new ListIndex(this);
        Sites = new SiteState(this);
        Runs = new RunHistory(database, totals.Sequence);
        Unpins = new UnpinProgress(database, Runs);
        History = new UnpinHistory(this);
        Journal = new EventJournal(this);
    }

    /// <summary>The removed pins that can be restored.</summary>
    public UnpinHistory History { get; }

    /// <summary>The recent events.</summary>
    public EventJournal Journal { get; }

    /// <summary>The runs that the numbers of changes were given in.</summary>
    public RunHistory Runs { get; }

    /// <summary>The removals that have reached the IPFS daemon.</summary>
    public UnpinProgress Unpins { get; }

    /// <summary>The database, which other components of the peer may use too.</summary>
    public Database Database { get; }

    /// <summary>Number of pins, of the last change, and so on: the present ones.</summary>
    public StateMetadata Totals => _totals;

    /// <summary>First byte of the keys of the DAG that the present state results from. A replacement has another one and removes the old keys.</summary>
    public byte DagKeyPrefix => GetDagKeyPrefix(_totals.Generation);

    /// <summary>The requests of the Pinning Service API.</summary>
    public RequestState Requests { get; }

    /// <summary>The usage of users with the role <c>pin</c>.</summary>
    public OwnerIndex Owners { get; }

    /// <summary>The index of the Pinning Service API's lists.</summary>
    public ListIndex Lists { get; }

    /// <summary>The web sites, their versions and the denied CIDs.</summary>
    public SiteState Sites { get; }

    /// <summary>The records of the folders.</summary>
    public FolderState Folders { get; } = new();

    /// <summary>The signed records of the sites' names.</summary>
    public NameState Names { get; } = new();

    /// <summary>The users and their keys.</summary>
    public AccessState Access { get; } = new();

    /// <summary>The orders of operators.</summary>
    public ClusterJobState Jobs { get; } = new();

    /// <summary>The record of the last backup; null if there is none.</summary>
    public BackupRecord? LastBackup { get; internal set; }

    /// <summary>The cluster's ID for backups, and their locations.</summary>
    public BackupHistoryRecord BackupHistory { get; internal set; } = BackupHistoryRecord.Empty;

    /// <summary>Whether there are neither pins nor system records.</summary>
    public bool IsEmpty
    {
        get
        {
            using var snapshot = CreateSnapshot();
            using var records = snapshot.ListSystemRecords();
            return snapshot.Totals.Count == 0 && !records.MoveNext();
        }
    }

    /// <inheritdoc cref="StateSnapshot.CountListedPins"/>
    public long CountListedPins()
    {
        using var snapshot = CreateSnapshot();
        return snapshot.CountListedPins();
    }

    internal PinStoreOptions Options => _options;

    internal Lock WriteLock { get; } = new();

    /// <summary>Opens the pinset of a database; an empty one when there is none.</summary>
    public static PinStore Open(Database database, PinStoreOptions? options = null)
    {
        var stored = database.GetBytes(StateKeys.Totals);
        var totals = stored is null ? StateMetadata.CreateEmpty() : StateMetadata.Read(stored);
        if (stored is null)
        {
            // The epoch must be on disk before it is published.
            var bytes = new byte[StateMetadata.Size];
            totals.Write(bytes);
            database.Put(StateKeys.Totals, bytes, Durability.Synced);
        }

        var store = new PinStore(database, options ?? new PinStoreOptions(), totals);
        CrdtMigration.Run(database, store.DagKeyPrefix);
        store.OpenSystemRecords();
        ClaimMigration.Run(store);
        return store;
    }

    /// <summary>The pin of a CID, or null.</summary>
    public Pin? Find(Cid cid)
    {
        using var value = Get(cid);
        return value.Found ? PinRecord.Read(value.Span[8..]) : null;
    }

    /// <summary>
    /// Number of the last change of a CID; for one that is not in the pinset, of the last change of all. Who waits for a change of the CID needs to wait for no later
    /// one.
    /// </summary>
    public ulong LastChangeOf(Cid cid)
    {
        using var value = Get(cid);
        return value.Found ? SequenceOf(value.Span) : _totals.Sequence;
    }

    /// <summary>Returns the results of <see cref="Find"/> and <see cref="LastChangeOf"/> from one read.</summary>
    public (Pin? Pin, ulong LastChange) FindWithLastChange(Cid cid)
    {
        using var value = Get(cid);
        return value.Found ? (PinRecord.Read(value.Span[8..]), SequenceOf(value.Span)) : (null, _totals.Sequence);
    }

    /// <summary>Whether a CID is in the pinset.</summary>
    public bool Contains(Cid cid)
    {
        using var value = Get(cid);
        return value.Found;
    }

    /// <summary>Begins a change; others wait until it is committed or disposed of. On one thread from begin to end.</summary>
    public PinTransaction Begin() => new(this);

    /// <summary>Begins to replace the whole state; nothing changes until it is finished.</summary>
    public PinReplacement BeginReplacement() => new(this);

    /// <summary>The state as it is now, for as long as the snapshot is kept.</summary>
    public StateSnapshot CreateSnapshot() => new(this);

    /// <summary>Waits for a running commit, and takes a snapshot whose <see cref="StateSnapshot.Folders"/> agree with its pins.</summary>
    public StateSnapshot CreateSnapshotBetweenCommits()
    {
        lock (WriteLock)
            return new(this);
    }

    /// <summary>
    /// What happened after a number, in order; from memory when it is recent, else from the log. False when the log does not reach
    /// back that far, or the number is not one of this epoch: then only a listing helps (<see cref="CreateSnapshot"/>).
    /// </summary>
    /// <param name="after">The last number that the caller has handled.</param>
    /// <param name="maxChanges">Changes at most.</param>
    /// <param name="maxBytes">Bytes of records after which no further one is added.</param>
    /// <param name="into">Where the changes are put.</param>
    public bool TryReadChanges(ulong after, int maxChanges, int maxBytes, List<StateChange> into)
    {
        var totals = _totals;
        if (after > totals.Sequence || (after < totals.CompactedThrough))
            return false;
        return _recent.TryRead(after, maxChanges, maxBytes, into) || ChangeLog.TryRead(this, after, maxChanges, maxBytes, into);
    }

    /// <summary>Completes when there is a change after the number, or the state was replaced.</summary>
    public Task WaitForChangeAsync(ulong after, CancellationToken cancellationToken) => _recent.WaitAsync(after, cancellationToken);

    internal bool TryReserveReplacement() => Interlocked.CompareExchange(ref _replacing, 1, 0) == 0;

    internal void ReleaseReplacement() => Volatile.Write(ref _replacing, 0);

    internal void Publish(StateMetadata totals, ReadOnlySpan<StateChange> changes)
    {
        _totals = totals;
        _recent.Publish(changes, totals.Sequence);
    }

    internal void Restart(StateMetadata totals)
    {
        _totals = totals;
        OpenSystemRecords();
        _recent.Restart(totals.Sequence);
    }

    private void OpenSystemRecords() => Array.ForEach(SystemRecordKinds.All, kind => kind.Open(this));

    /// <summary>Returns the value of a CID. A replacement removes the old keys: a failed lookup is repeated with the new ones.</summary>
    private PinnableSlice Get(Cid cid)
    {
        Span<byte> key = stackalloc byte[KeyLength(cid)];
        while (true)
        {
            var totals = _totals;
            var value = Database.Get(PinKey(totals.Generation, cid.Bytes, key));
            if (value.Found || totals.Epoch.Equals(_totals.Epoch))
                return value;
        }
    }

    internal static byte GetDagKeyPrefix(byte generation) => (byte)(StateKeys.FirstDagKeyPrefix + generation);

    internal static int KeyLength(Cid cid) => cid.Bytes.Length + 2;

    internal static ReadOnlySpan<byte> PinKey(byte generation, ReadOnlySpan<byte> cid, Span<byte> buffer)
    {
        buffer[0] = (byte)(StateKeys.Generation0 + generation);
        buffer[1] = StateKeys.Pins;
        cid.CopyTo(buffer[2..]);
        return buffer[..(cid.Length + 2)];
    }

    internal static ulong SequenceOf(ReadOnlySpan<byte> value) => BinaryPrimitives.ReadUInt64LittleEndian(value);
}

/// <summary>Limits of a pinset.</summary>
public sealed record PinStoreOptions
{
    /// <summary>
    /// Minimum number of removals in the change log, for watchers; it keeps at most twice as many. Watchers that are further behind get a complete
    /// listing.
    /// </summary>
    public int MaxRemovals { get; init; } = 65_536;

    /// <summary>Removals that the tracker has not confirmed are kept beyond that, until the change log has this many.</summary>
    public int MaxPendingRemovals { get; init; } = 1 << 20;

    /// <summary>Time for which <see cref="PinStore.History"/> keeps removed records; zero for not at all.</summary>
    public TimeSpan HistoryTtl { get; init; }

    /// <summary>Maximum bytes of <see cref="PinStore.Journal"/>. It keeps at least three quarters of them.</summary>
    public long MaxJournalBytes { get; init; } = 128 << 20;

    /// <summary>The source of the times of removals.</summary>
    public TimeProvider TimeProvider { get; init; } = TimeProvider.System;

    /// <summary>Bytes of a batch of a replacement.</summary>
    public int ReplacementBatchBytes { get; init; } = 1 << 20;

    /// <summary>Returns options whose journal and confirmed removals each fit a small limit of the history; 0 is no limit.</summary>
    public PinStoreOptions WithHistoryLimit(long bytes) => bytes == 0 ? this : this with
    {
        // The journal needs room for a few of the largest pins. The log keeps up to twice as many removals, of about 128 bytes.
        MaxJournalBytes = Math.Min(MaxJournalBytes, Math.Max(bytes, 4 << 20)),
        MaxRemovals = (int)Math.Min(MaxRemovals, Math.Max(bytes / 256, 4096)),
    };
}
