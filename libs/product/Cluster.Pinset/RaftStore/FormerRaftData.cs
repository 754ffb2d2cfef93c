using Cluster.Migration;
using Cluster.Model;
using Cluster.Pinset.Records;
using Cluster.Pinset.SystemRecords;
using Cluster.Storage;
using Ipld;

namespace Cluster.Pinset.RaftStore;

/// <summary>The pins of data that was put aside which the present pinset lacks.</summary>
/// <param name="Count">The number of all of them.</param>
/// <param name="First">The first few.</param>
public sealed record MissingPins(long Count, IReadOnlyList<Cid> First);

/// <summary>
/// Reads data that was put aside. The IPFS daemon still has the content that this data names, so the next pinset of the peer needs its
/// records to bring that content back. The old data is not changed.
/// </summary>
public static class FormerRaftData
{
    private const int MaxNamed = 20;
    private const int MaxBatchBytes = 1 << 20;

    /// <summary>Copies the records of removed pins into a pinset that nothing else uses yet.</summary>
    /// <exception cref="StorageException">The old database cannot be read, or the new one cannot be written.</exception>
    public static void CopyHistory(RaftDataFolder former, PinStore store)
    {
        if (!Database.Exists(former.State))
            return;
        using var database = former.OpenReadOnly();
        store.History.CopyFrom(database);
    }

    /// <summary>Returns the old revocations, rotations and removals that end a key or a user which the present pinset accepts.</summary>
    /// <exception cref="StorageException">The old database cannot be read.</exception>
    public static Pin[] FindLostEndings(RaftDataFolder former, AccessList present)
    {
        if (!former.HasOwnData)
            return [];
        using var database = former.OpenReadOnly();
        var old = PinStore.Open(database).Access.Current;
        var pending = PendingRevocationRows.ReadIds(database);
        var successors = old.Keys.Where(static key => key.Rotations > 0).ToLookup(static key => key.FirstId);
        var removals = present.Users.Values.Select(user => old.FindRemoval(user)?.ToPin());
        return [.. present.Keys.Select(FindEnding).Concat(removals).OfType<Pin>().DistinctBy(static record => record.Cid)];

        Pin? FindEnding(ApiKey key)
        {
            if (old.Revocations.TryGetValue(key.FirstId, out var revocation))
                return revocation.ToPin();
            return pending.Contains(key.FirstId)
                ? PendingRevocationRows.Apply(pending, key.ToPin())
                : successors[key.FirstId].FirstOrDefault(successor => successor.Succeeds(key.Id))?.ToPin();
        }
    }

    /// <summary>Adds the old pins that the pinset neither has nor remembers to its removed pins, from where they can be restored.</summary>
    /// <exception cref="StorageException">The old database cannot be read, or the new one cannot be written.</exception>
    /// <exception cref="UnreadableDataException">The data of v1.1.6 is damaged.</exception>
    public static MissingPins RecordMissing(RaftDataFolder former, PinStore store, CancellationToken cancellationToken)
    {
        var now = store.Options.TimeProvider.GetUtcNow();
        var first = new List<Cid>();
        var count = 0L;
        using var batch = new WriteBatch();
        if (former.HasOwnData)
        {
            using var database = former.OpenReadOnly();
            using var old = PinStore.Open(database).CreateSnapshot();
            using var pins = old.List(new PinFilter { OmitsPieces = true });
            while (pins.MoveNext())
            {
                if (!TryRecord(pins.Current))
                    continue;
                foreach (var request in old.Requests.ListAll(pins.Current.Cid))
                    store.History.Requests.Add(batch, request, now);
            }

            Write();
        }

        if (former.HasDataOfVersion1)
        {
            foreach (var pin in RaftData.Read(former.Root).Pins)
                TryRecord(pin);
            Write();
        }

        return new MissingPins(count, first);

        bool TryRecord(Pin pin)
        {
            cancellationToken.ThrowIfCancellationRequested();
            if (SystemRecordKinds.IsRecord(pin.Cid.Bytes) || store.Contains(pin.Cid) || store.History.Find(pin.Cid) is not null)
                return false;
            if (batch.SizeInBytes > MaxBatchBytes)
                Write();
            store.History.Add(batch, pin.Cid.Bytes, PinRecord.ToBytes(pin), now);
            if (++count <= MaxNamed)
                first.Add(pin.Cid);
            return true;
        }

        void Write()
        {
            store.Database.Write(batch, Durability.Synced);
            batch.Clear();
        }
    }
}
