using System.Collections.Immutable;
using Cluster.Model;
using Ipld;

namespace Cluster.Pinset.SystemRecords;

/// <summary>
/// The users and keys of a pinset, in memory. A change costs only the records that it touches, and the keys of a changed user. Reading is
/// thread-safe, and changes are made under the write lock of the pinset.
/// </summary>
public sealed class AccessState
{
    /// <summary>A watcher that falls further behind reads all keys again.</summary>
    private const int MaxKeptVersions = 64;

    private static readonly ImmutableSortedSet<ApiKey> NoKeys =
        ImmutableSortedSet.Create<ApiKey>(Comparer<ApiKey>.Create(static (a, b) => string.CompareOrdinal(a.Hash, b.Hash)));

    private readonly ImmutableDictionary<string, User>.Builder _users = ImmutableDictionary.CreateBuilder<string, User>();
    private readonly ImmutableSortedSet<ApiKey>.Builder _validKeys = NoKeys.ToBuilder();
    private readonly Dictionary<Cid, User> _userRecords = [];
    private readonly Dictionary<Cid, ApiKey> _keyRecords = [];
    private readonly HashSet<Cid> _closingRecords = [];
    private readonly Dictionary<Cid, Suspension> _suspensionRecords = [];
    private readonly Dictionary<Cid, KeyRevocation> _revocationRecords = [];
    private readonly Dictionary<Cid, UserRemoval> _removalRecords = [];
    private readonly Dictionary<string, User> _recordedUsers = [];
    private readonly Dictionary<string, Suspension> _suspensions = [];
    private readonly ImmutableHashSet<ApiKey>.Builder _voidKeys = ImmutableHashSet.CreateBuilder<ApiKey>();
    private readonly ImmutableDictionary<string, KeyRevocation>.Builder _revocations =
        ImmutableDictionary.CreateBuilder<string, KeyRevocation>();

    private readonly ImmutableDictionary<(string, DateTimeOffset), UserRemoval>.Builder _removals =
        ImmutableDictionary.CreateBuilder<(string, DateTimeOffset), UserRemoval>();

    /// <summary>All keys by their <see cref="ApiKey.FirstId"/>.</summary>
    private readonly Dictionary<string, HashSet<ApiKey>> _keysByFirstId = [];

    /// <summary>All keys by the names of their users. In CRDT mode, a key can arrive before its user.</summary>
    private readonly Dictionary<string, HashSet<ApiKey>> _keysByUser = [];

    private volatile AccessList _current = new(ImmutableDictionary<string, User>.Empty, NoKeys, false, 0, Task.CompletedTask);
    private TaskCompletionSource? _replaced;

    public AccessList Current => _current;

    /// <summary>Replaces all records.</summary>
    internal void Load(IReadOnlyList<Pin> records)
    {
        var changes = _userRecords.Keys.Concat(_keyRecords.Keys).Concat(_closingRecords).Concat(_suspensionRecords.Keys)
            .Concat(_revocationRecords.Keys).Concat(_removalRecords.Keys).ToDictionary(static cid => cid, _ => (Pin?)null);
        foreach (var record in records)
            changes[record.Cid] = record;
        Apply(changes);
    }

    /// <summary>Applies the changed records of a commit, in which null stands for a removal.</summary>
    internal void Apply(IReadOnlyDictionary<Cid, Pin?> changes)
    {
        var touched = new HashSet<ApiKey>();
        foreach (var (cid, record) in changes)
        {
            Remove(cid, touched);
            if (record is not null)
                Add(record, touched);
        }

        foreach (var key in touched)
        {
            _validKeys.Remove(key);
            _voidKeys.Remove(key);
        }

        foreach (var key in touched.Where(key => _keysByUser.GetValueOrDefault(key.User)?.Contains(key) == true))
        {
            // Another peer may have written an ended key again, rotated a revoked one, or created one for a removed user.
            if (_revocations.ContainsKey(key.FirstId) || _keysByFirstId[key.FirstId].Any(other => other.Succeeds(key.Id)))
                _voidKeys.Add(key);
            else if (_users.GetValueOrDefault(key.User)?.Created == key.UserCreated)
                _validKeys.Add(key);
        }

        Publish([.. touched]);
    }

    private static void AddToIndex(Dictionary<string, HashSet<ApiKey>> index, string name, ApiKey key)
    {
        if (!index.TryGetValue(name, out var keys))
            index[name] = keys = [];
        keys.Add(key);
    }

    private static void RemoveFromIndex(Dictionary<string, HashSet<ApiKey>> index, string name, ApiKey key)
    {
        if (index[name] is var keys && keys.Remove(key) && keys.Count == 0)
            index.Remove(name);
    }

    /// <summary>Derives a user from its record, its removal and its suspension, and has its keys judged again.</summary>
    private void Refresh(string name, HashSet<ApiKey> touched)
    {
        touched.UnionWith(_keysByUser.GetValueOrDefault(name) ?? []);
        _users.Remove(name);
        if (!_recordedUsers.TryGetValue(name, out var user) || _removals.ContainsKey((name, user.Created)))
            return;
        var suspension = _suspensions.GetValueOrDefault(name);
        _users[name] = user with { Suspended = suspension?.UserCreated == user.Created ? suspension.Created : null };
    }

    private void TouchKeys(string firstId, HashSet<ApiKey> touched) => touched.UnionWith(_keysByFirstId.GetValueOrDefault(firstId) ?? []);

    private void Remove(Cid cid, HashSet<ApiKey> touched)
    {
        _closingRecords.Remove(cid);
        if (_userRecords.Remove(cid, out var user))
        {
            _recordedUsers.Remove(user.Name);
            Refresh(user.Name, touched);
        }
        else if (_suspensionRecords.Remove(cid, out var suspension))
        {
            _suspensions.Remove(suspension.User);
            Refresh(suspension.User, touched);
        }
        else if (_revocationRecords.Remove(cid, out var revocation))
        {
            _revocations.Remove(revocation.FirstId);
            TouchKeys(revocation.FirstId, touched);
        }
        else if (_removalRecords.Remove(cid, out var removal))
        {
            _removals.Remove((removal.User, removal.UserCreated));
            Refresh(removal.User, touched);
        }
        else if (_keyRecords.Remove(cid, out var key))
        {
            TouchKeys(key.FirstId, touched);
            RemoveFromIndex(_keysByUser, key.User, key);
            RemoveFromIndex(_keysByFirstId, key.FirstId, key);
        }
    }

    private void Add(Pin record, HashSet<ApiKey> touched)
    {
        if (AccessRecordCodec.ReadUser(record) is { } user)
        {
            _recordedUsers[user.Name] = _userRecords[record.Cid] = user;
            Refresh(user.Name, touched);
        }
        else if (AccessRecordCodec.ReadKey(record) is { } key)
        {
            _keyRecords[record.Cid] = key;
            AddToIndex(_keysByUser, key.User, key);
            AddToIndex(_keysByFirstId, key.FirstId, key);
            TouchKeys(key.FirstId, touched);
        }
        else if (AccessRecordCodec.ReadSuspension(record) is { } suspension)
        {
            _suspensions[suspension.User] = _suspensionRecords[record.Cid] = suspension;
            Refresh(suspension.User, touched);
        }
        else if (AccessRecordCodec.ReadRevocation(record) is { } revocation)
        {
            _revocations[revocation.FirstId] = _revocationRecords[record.Cid] = revocation;
            TouchKeys(revocation.FirstId, touched);
        }
        else if (AccessRecordCodec.ReadRemoval(record) is { } removal)
        {
            _removals[(removal.User, removal.UserCreated)] = _removalRecords[record.Cid] = removal;
            Refresh(removal.User, touched);
        }
        else if (AccessRecordCodec.IsClosing(record))
        {
            _closingRecords.Add(record.Cid);
        }
    }

    private void Publish(ApiKey[] touched)
    {
        var before = _current;
        var replaced = _replaced;
        var isClosed = _validKeys.Count > 0 || _voidKeys.Count > 0 || _closingRecords.Count > 0;
        _replaced = new(TaskCreationOptions.RunContinuationsAsynchronously);
        _current = new(_users.ToImmutable(), _validKeys.ToImmutable(), isClosed, before.Version + 1, _replaced.Task)
        {
            Changes = (before.Changes.Count < MaxKeptVersions ? before.Changes : before.Changes.RemoveAt(0)).Add(touched),
            Revocations = _revocations.ToImmutable(),
            Removals = _removals.ToImmutable(),
            VoidKeys = _voidKeys.ToImmutable(),
        };
        replaced?.SetResult();
    }
}
