using Cluster.Model;

namespace Cluster.Pinset.SystemRecords;

/// <summary>The users and keys of a pinset, in memory. Thread-safe.</summary>
public sealed class AccessState
{
    private volatile AccessList _current = new(new Dictionary<string, User>(), [], false, 0, Task.CompletedTask);
    private TaskCompletionSource? _replaced;

    public AccessList Current => _current;

    internal void Load(IReadOnlyList<Pin> records)
    {
        var users = records.Select(AccessRecordCodec.ReadUser).OfType<User>().ToDictionary(user => user.Name);

        // Another peer may have created a key while its user was removed.
        var keys = records.Select(AccessRecordCodec.ReadKey).OfType<ApiKey>()
            .Where(key => users.GetValueOrDefault(key.User)?.Created == key.UserCreated).ToArray();
        var replaced = _replaced;
        _replaced = new(TaskCreationOptions.RunContinuationsAsynchronously);
        _current = new(users, keys, keys.Length > 0 || records.Any(AccessRecordCodec.IsClosing), _current.Version + 1, _replaced.Task);
        replaced?.SetResult();
    }
}
