using Cluster.Consensus.Replication;
using Cluster.Pinset.SystemRecords;

namespace Cluster.Consensus.Users;

/// <summary>Plans the writes that end a key together with all its successors, or a user with all its keys. No I/O.</summary>
internal static class RevocationRule
{
    /// <summary>Plans a revocation. It also clears away the void keys and the old holds of names, so that neither piles up.</summary>
    public static StateOperation[] Plan(AccessList access, ApiKey key, DateTimeOffset now)
    {
        var ended = access.Keys.Where(each => each.FirstId == key.FirstId).Concat(access.VoidKeys).Select(static each => each.ToPin());
        var old = access.Revocations.Values.Where(each => ReservedNames.HasLapsed(each, now));
        return
        [
            .. ended.Concat(old.Select(static each => each.ToPin())).Select(static pin => StateOperation.Remove(pin.Cid)),
            StateOperation.Put(new KeyRevocation(key.FirstId, key.User, now).ToPin()),
        ];
    }

    /// <summary>Plans the removal of a user. Its keys are revoked too, because a restore of the user must not bring them back.</summary>
    public static StateOperation[] Plan(AccessList access, User user, DateTimeOffset now)
    {
        var keys = access.Keys.Where(key => key.User == user.Name).ToList();
        var revocations = keys.Select(static key => key.FirstId).Distinct()
            .Select(id => new KeyRevocation(id, user.Name, now) { EndedWithUser = true }.ToPin());
        return
        [
            .. keys.Concat(access.VoidKeys).Select(static key => StateOperation.Remove(key.ToPin().Cid)),
            StateOperation.Remove(user.ToPin().Cid),
            .. revocations.Select(StateOperation.Put),
            StateOperation.Put(new UserRemoval(user.Name, user.Created, now).ToPin()),
        ];
    }
}
