using System.Collections.Immutable;
using System.Text;
using Cluster.Pinset;
using Cluster.Pinset.Journal;
using Cluster.Pinset.SystemRecords;
using Cluster.Storage;

namespace Cluster.Consensus.Users;

/// <summary>
/// The keys that were revoked on this peer while Raft had no leader. The peer rejects them from then on, also after a restart, and
/// <see cref="RevocationWorker"/> commits the revocations when there is a leader again. A key is named by its
/// <see cref="ApiKey.FirstId"/>, so that its successors are rejected too. Thread-safe.
/// </summary>
public sealed class PendingRevocations(PinStore state)
{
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
                return (_ids ??= PendingRevocationRows.ReadIds(state.Database), _version, _added.Task);
        }
    }

    public void Add(string id, string? revoker, string? keyId)
    {
        lock (_lock)
        {
            var note = Encoding.UTF8.GetBytes(KeyAttribution.CreateNote(revoker, keyId));
            state.Database.Put(PendingRevocationRows.GetKey(id), note, Durability.Synced);
            _ids = Current.Ids.Add(id);
            _version++;
            _added.SetResult();
            _added = new(TaskCreationOptions.RunContinuationsAsynchronously);
        }
    }

    /// <summary>Returns the user who has revoked a key, and the key of that call; each is null if there was none.</summary>
    public (string? User, string? KeyId) FindRevoker(string id) => KeyAttribution.ParseNote(
        state.Database.GetBytes(PendingRevocationRows.GetKey(id)) is [_, ..] note ? Encoding.UTF8.GetString(note) : null);

    /// <summary>Forgets a key that has left the pinset.</summary>
    public void Remove(string id)
    {
        lock (_lock)
        {
            // The pinset is written without a sync. This one takes the removal of the key to the disk with it.
            using var batch = new WriteBatch();
            batch.Delete(PendingRevocationRows.GetKey(id));
            state.Database.Write(batch, Durability.Synced);
            _ids = Current.Ids.Remove(id);
        }
    }
}
