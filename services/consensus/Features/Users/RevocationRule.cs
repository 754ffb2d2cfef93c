using Cluster.Consensus.Replication;
using Cluster.Pinset.SystemRecords;

namespace Cluster.Consensus.Users;

/// <summary>Plans the writes that end a key together with all its successors. No I/O.</summary>
internal static class RevocationRule
{
    /// <summary>A peer that was cut off for longer can bring back a successor that was made there.</summary>
    private static readonly TimeSpan Memory = TimeSpan.FromDays(90);

    /// <summary>Plans a revocation. It also clears away the void keys and the old revocations, so that neither piles up.</summary>
    public static StateOperation[] Plan(AccessList access, ApiKey key, DateTimeOffset now)
    {
        var ended = access.Keys.Where(each => each.FirstId == key.FirstId).Concat(access.VoidKeys).Select(static each => each.ToPin());
        var old = access.Revocations.Values.Where(each => now - each.Created > Memory && each.FirstId != key.FirstId);
        return
        [
            .. ended.Concat(old.Select(static each => each.ToPin())).Select(static pin => StateOperation.Remove(pin.Cid)),
            StateOperation.Put(new KeyRevocation(key.FirstId, key.User, now).ToPin()),
        ];
    }
}
