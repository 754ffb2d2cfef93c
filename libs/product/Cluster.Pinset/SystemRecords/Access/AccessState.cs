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

    /// <summary>All keys by the names of their users. In CRDT mode, a key can arrive before its user.</summary>
    private readonly Dictionary<string, HashSet<ApiKey>> _keysByUser = [];

    private volatile AccessList _current = new(ImmutableDictionary<string, User>.Empty, NoKeys, false, 0, Task.CompletedTask);
    private TaskCompletionSource? _replaced;

    public AccessList Current => _current;

    /// <summary>Replaces all records.</summary>
    internal void Load(IReadOnlyList<Pin> records)
    {
        var changes = _userRecords.Keys.Concat(_keyRecords.Keys).Concat(_closingRecords).ToDictionary(static cid => cid, _ => (Pin?)null);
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
            _validKeys.Remove(key);

        // Another peer may have created a key while its user was removed.
        _validKeys.UnionWith(touched.Where(key => _keysByUser.GetValueOrDefault(key.User)?.Contains(key) == true
            && _users.GetValueOrDefault(key.User)?.Created == key.UserCreated));
        Publish([.. touched]);
    }

    private void Remove(Cid cid, HashSet<ApiKey> touched)
    {
        _closingRecords.Remove(cid);
        if (_userRecords.Remove(cid, out var user))
        {
            _users.Remove(user.Name);
            touched.UnionWith(_keysByUser.GetValueOrDefault(user.Name) ?? []);
        }
        else if (_keyRecords.Remove(cid, out var key))
        {
            touched.Add(key);
            if (_keysByUser[key.User] is var keys && keys.Remove(key) && keys.Count == 0)
                _keysByUser.Remove(key.User);
        }
    }

    private void Add(Pin record, HashSet<ApiKey> touched)
    {
        if (AccessRecordCodec.ReadUser(record) is { } user)
        {
            _users[user.Name] = _userRecords[record.Cid] = user;
            touched.UnionWith(_keysByUser.GetValueOrDefault(user.Name) ?? []);
        }
        else if (AccessRecordCodec.ReadKey(record) is { } key)
        {
            touched.Add(_keyRecords[record.Cid] = key);
            if (!_keysByUser.TryGetValue(key.User, out var keys))
                _keysByUser[key.User] = keys = [];
            keys.Add(key);
        }
        else if (AccessRecordCodec.IsClosing(record))
        {
            _closingRecords.Add(record.Cid);
        }
    }

    private void Publish(ApiKey[] touched)
    {
        var (before, replaced) = (_current, _replaced);
        var isClosed = _validKeys.Count > 0 || _closingRecords.Count > 0;
        _replaced = new(TaskCreationOptions.RunContinuationsAsynchronously);
        _current = new(_users.ToImmutable(), _validKeys.ToImmutable(), isClosed, before.Version + 1, _replaced.Task)
        {
            Changes = (before.Changes.Count < MaxKeptVersions ? before.Changes : before.Changes.RemoveAt(0)).Add(touched),
        };
        replaced?.SetResult();
    }
}
