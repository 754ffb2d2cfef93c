using Cluster.Consensus.Pinning;
using Cluster.Consensus.Replication;
using Cluster.Model;
using Cluster.Pinset.SystemRecords;
using Libp2p;

namespace Cluster.Consensus.Users;

/// <summary>
/// Keeps the name of a removed user taken until every trusted member knows of the removal. A member that is cut off still accepts the
/// user's keys, and the pins that it takes would belong to a new user of that name. Thread-safe.
/// </summary>
public sealed class ReservedNames(IConsensus consensus, MemberExchange exchange, PinOperations pins)
{
    private static readonly TimeSpan ReservationTtl = TimeSpan.FromDays(90);

    /// <summary>Returns whether a record is the reservation of a name, and so old that it may be removed.</summary>
    public static bool HasLapsed(KeyRevocation record, DateTimeOffset now) =>
        record.FirstId == GetId(record.User) && now - record.Created > ReservationTtl;

    public bool Contains(string name) => consensus.State.Access.Current.Revocations.ContainsKey(GetId(name));

    /// <summary>Returns the write that belongs in the commit which removes a user, if one is needed.</summary>
    public async Task<StateOperation[]> PlanReservationAsync(string name, DateTimeOffset now, CancellationToken cancellationToken) =>
        await exchange.IsNeededAsync(cancellationToken) ? [StateOperation.Put(CreateRecord(name, now))]
        : Contains(name) ? [StateOperation.Remove(CreateRecord(name, now).Cid)]
        : [];

    /// <summary>Frees a name unless that would wait for a machine that is off. Creating a user of that name tries again.</summary>
    public async Task ReleaseIfConnectedAsync(PinScope scope, string name, CancellationToken cancellationToken)
    {
        if (await exchange.AreAllConnectedAsync(cancellationToken))
            await ReleaseAsync(scope, name, cancellationToken);
    }

    /// <summary>Frees a name if it is held, and returns the members that prevent it.</summary>
    public async Task<PeerId[]> ReleaseAsync(PinScope scope, string name, CancellationToken cancellationToken)
    {
        if (!Contains(name) || consensus.State.Access.Current.Users.ContainsKey(name))
            return [];
        var unconfirmed = await exchange.RunAsync(name, cancellationToken);
        var record = CreateRecord(name, DateTimeOffset.UnixEpoch).Cid;
        if (unconfirmed.Length == 0)
            await pins.WriteAsync(scope.ForCheckedRecord(), record, [StateOperation.Remove(record)], cancellationToken);
        return unconfirmed;
    }

    /// <summary>The record is a revocation whose ID no key can have.</summary>
    private static Pin CreateRecord(string name, DateTimeOffset now) => new KeyRevocation(GetId(name), name, now).ToPin();

    private static string GetId(string name) => $"user/{name}";
}
