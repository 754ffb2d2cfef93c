using System.Collections.Immutable;
using System.Text;
using Cluster.Pinset;
using Cluster.Pinset.Journal;
using Cluster.Storage;

namespace Cluster.Consensus.Users;

/// <summary>
/// The keys that were revoked on this peer while Raft had no leader. The peer rejects them from then on, also after a restart, and
/// <see cref="RevocationWorker"/> commits the revocations when there is a leader again. A key is named by its
/// <see cref="Pinset.SystemRecords.ApiKey.FirstId"/>, so that its successors are rejected too. Thread-safe.
/// </summary>
public sealed class PendingRevocations(PinStore state)
{
    /// <summary>Prefix of the rows in the database of the pinset. The ID of a key follows it, and the value names the revoker.</summary>
    private const byte KeyPrefix = 0x4B;

    private readonly Lock _lock = new();
    private TaskCompletionSource _added = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private ImmutableHashSet<string>? _ids;
    private long _version;

    /// <summary>The IDs of the keys, the number of additions since the start, and a task that completes with the next one.</summary>
    public (ImmutableHashSet<string> Ids, long Version, Task WhenAdded) Current
    {
        get
        {
            lock (_lock)
                return (_ids ??= Load(), _version, _added.Task);
        }
    }

    public void Add(string id, string? revoker, string? keyId)
    {
        lock (_lock)
        {
            state.Database.Put(GetKey(id), Encoding.UTF8.GetBytes(KeyAttribution.CreateNote(revoker, keyId)), Durability.Synced);
            _ids = Current.Ids.Add(id);
            _version++;
            _added.SetResult();
            _added = new(TaskCreationOptions.RunContinuationsAsynchronously);
        }
    }

    /// <summary>Returns the user who has revoked a key, and the key of that call; each is null if there was none.</summary>
    public (string? User, string? KeyId) FindRevoker(string id) =>
        KeyAttribution.ParseNote(state.Database.GetBytes(GetKey(id)) is [_, ..] note ? Encoding.UTF8.GetString(note) : null);

    /// <summary>Forgets a key that has left the pinset.</summary>
    public void Remove(string id)
    {
        lock (_lock)
        {
            // The pinset is written without a sync. This one takes the removal of the key to the disk with it.
            using var batch = new WriteBatch();
            batch.Delete(GetKey(id));
            state.Database.Write(batch, Durability.Synced);
            _ids = Current.Ids.Remove(id);
        }
    }

    private static byte[] GetKey(string id) => [KeyPrefix, .. Encoding.UTF8.GetBytes(id)];

    private ImmutableHashSet<string> Load()
    {
        var ids = new List<string>();
        using var rows = state.Database.CreateCursor(CursorRange.Prefix([KeyPrefix]));
        while (rows.MoveNext())
            ids.Add(Encoding.UTF8.GetString(rows.Key[1..]));
        return [.. ids];
    }
}
