using Cluster.Contracts;
using Cluster.Contracts.V1;
using Cluster.Hosting.Workers;
using Google.Protobuf;
using Ipld;

namespace Cluster.Connector.Uploads;

/// <summary>An upload whose record may still be on its way.</summary>
/// <param name="Root">Undefined for an upload from before a crash, which may concern any content.</param>
/// <param name="Sender">The sender, or a member that must report in its place. Empty for an older peer.</param>
/// <param name="Id">The sender's name of the upload; null for all of its uploads from before the start.</param>
/// <param name="Mark">The sender's pinset when the upload began; null for such a member.</param>
/// <param name="ReceivedAt">The timestamp of its arrival.</param>
internal sealed record UnsettledUpload(Cid Root, ByteString Sender, ByteString? Id, PinsetMark? Mark, long ReceivedAt)
{
    /// <summary>The time of day of its arrival, which outlasts a restart; 0 if it is unknown.</summary>
    public long ArrivalUnixMillis { get; init; }

    public UploadKind Kind { get; init; }

    /// <summary>Whether the sender has left or may have lost the record. It is not asked again, and the upload is to be pinned.</summary>
    public bool IsLost { get; init; }

    public ReceivedUpload ToMessage() => new() { Root = Root.ToByteString(), ArrivalUnixMillis = ArrivalUnixMillis, Kind = Kind };
}

/// <summary>
/// The uploads that forbid a deletion, and the running checks that a new upload voids. While uploads arrive, only their senders are
/// stored. After a crash at such a time, every copy therefore counts as an upload from each of them. Thread-safe.
/// </summary>
internal sealed class UnsettledUploads
{
    /// <summary>The longest time from the beginning of a check to its deletion.</summary>
    public static readonly TimeSpan CheckTtl = TimeSpan.FromSeconds(30);

    private static readonly TimeSpan SenderTtl = TimeSpan.FromSeconds(5);

    private readonly Lock _lock = new();
    private readonly SenderFiles _files;
    private readonly TimeProvider _timeProvider;
    private readonly Dictionary<Cid, HashSet<UnsettledUpload>> _byRoot = [];
    private readonly Dictionary<ByteString, long> _lastUploadBySender = [];
    private readonly Dictionary<ByteString, (long BeganAt, HashSet<Cid> Cids)> _checks = [];

    public UnsettledUploads(SenderFiles files, TimeProvider timeProvider)
    {
        _files = files;
        _timeProvider = timeProvider;
        foreach (var upload in files.Load())
            Index(upload with { ReceivedAt = timeProvider.GetTimestamp() });
    }

    /// <summary>Set when an upload is added.</summary>
    public Signal Added { get; } = new();

    private static Cid AnyRoot => default;

    /// <summary>Adds an upload. The caller holds its root in the <see cref="PinGate"/>.</summary>
    public void Add(Cid root, ByteString sender, ByteString? id, PinsetMark? mark, UploadKind kind = default) =>
        Add(new(root, sender, id, mark, _timeProvider.GetTimestamp())
        {
            ArrivalUnixMillis = _timeProvider.GetUtcNow().ToUnixTimeMilliseconds(),
            Kind = kind,
        });

    /// <summary>Adds an entry, unless an equal one is there already.</summary>
    public void Add(UnsettledUpload upload)
    {
        lock (_lock)
        {
            _files.Retry();
            if (!upload.Sender.IsEmpty)
                _files.Add(upload.Sender, upload.Mark);
            Index(upload);
        }

        Added.Set();
    }

    public List<UnsettledUpload> GetAll()
    {
        lock (_lock)
            return [.. _byRoot.Values.SelectMany(static uploads => uploads)];
    }

    /// <summary>Returns the uploads that may concern a root. Those whose sender is still awaited come first.</summary>
    public UnsettledUpload[] Get(Cid root)
    {
        lock (_lock)
            return _byRoot.Count == 0 ? [] : [.. Find(root).Concat(Find(AnyRoot)).OrderBy(static upload => upload.IsLost)];

        IEnumerable<UnsettledUpload> Find(Cid key) => _byRoot.GetValueOrDefault(key) ?? [];
    }

    public void Settle(IEnumerable<UnsettledUpload> settled)
    {
        lock (_lock)
        {
            foreach (var upload in settled)
            {
                if (_byRoot.TryGetValue(upload.Root, out var uploads) && uploads.Remove(upload) && uploads.Count == 0)
                    _byRoot.Remove(upload.Root);
            }
        }
    }

    /// <summary>Forgets expired checks and the senders that are done. Returns whether no upload and no sender is left.</summary>
    public bool Prune() => Prune(SenderTtl);

    /// <summary>Leaves only the uploads that are really unsettled to the next run. A later upload is stored as usual.</summary>
    public void Close() => Prune(TimeSpan.Zero);

    /// <summary>Returns a ticket that allows the deletion of those CIDs whose uploads are all settled now.</summary>
    public ByteString BeginCheck(IEnumerable<Cid> cids)
    {
        var ticket = ByteString.CopyFrom(Guid.NewGuid().ToByteArray());
        lock (_lock)
        {
            RemoveExpiredChecks();
            _checks[ticket] = (_timeProvider.GetTimestamp(), [.. cids.Where(cid => Get(cid).Length == 0)]);
            return ticket;
        }
    }

    public void VoidChecks(Cid root)
    {
        lock (_lock)
        {
            foreach (var (_, cids) in _checks.Values)
                cids.Remove(root);
        }
    }

    /// <summary>Returns whether the check of a ticket still covers a CID.</summary>
    public bool Allows(ByteString ticket, Cid cid)
    {
        lock (_lock)
            return _checks.TryGetValue(ticket, out var check) && !HasExpired(check.BeganAt) && check.Cids.Contains(cid);
    }

    private void Index(UnsettledUpload upload)
    {
        if (!upload.Sender.IsEmpty)
            _lastUploadBySender[upload.Sender] = _timeProvider.GetTimestamp();
        VoidChecks(upload.Root);
        if (!_byRoot.TryGetValue(upload.Root, out var uploads))
            _byRoot[upload.Root] = uploads = [];
        uploads.Add(upload);
    }

    private bool Prune(TimeSpan minQuietTime)
    {
        lock (_lock)
        {
            RemoveExpiredChecks();
            var quiet = _lastUploadBySender.Keys.Where(sender => _timeProvider.GetElapsedTime(_lastUploadBySender[sender]) >= minQuietTime);
            var awaited = GetAll().ToLookup(static upload => upload.Sender);

            // The file of a sender stays until those of the members that must report in its place are written.
            foreach (var sender in awaited.Any(each => _files.IsUnwritten(each.Key)) ? [] : quiet.ToList())
            {
                if (awaited.Contains(sender))
                {
                    var latest = awaited[sender].OrderByDescending(static upload => upload.ArrivalUnixMillis);
                    _files.Narrow(sender, [.. latest.DistinctBy(static upload => upload.Root)]);
                    continue;
                }

                _files.Remove(sender);
                _lastUploadBySender.Remove(sender);
            }

            _files.Retry();
            return _byRoot.Count + _lastUploadBySender.Count == 0;
        }
    }

    private bool HasExpired(long beganAt) => _timeProvider.GetElapsedTime(beganAt) > CheckTtl;

    private void RemoveExpiredChecks()
    {
        foreach (var (ticket, _) in _checks.Where(check => HasExpired(check.Value.BeganAt)))
            _checks.Remove(ticket);
    }
}
