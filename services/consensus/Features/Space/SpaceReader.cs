using Cluster.Consensus.Replication;
using Cluster.Contracts;
using Cluster.Hosting.Workers;
using Cluster.Model.PinningService;
using Libp2p;
using V1 = Cluster.Contracts.V1;

namespace Cluster.Consensus.Space;

/// <summary>Reads the space of the local IPFS daemon, with those waiting pins that are worth making room for. Thread-safe.</summary>
public sealed class SpaceReader(PeerId localPeer, IConsensus consensus, V1.Connector.ConnectorClient connector, TimeProvider timeProvider)
{
    private static readonly TimeSpan CallTimeout = TimeSpan.FromMinutes(1);

    /// <summary>Whether the cluster has users, whose removals decide which graces end first.</summary>
    public bool HasUsers => consensus.State.Access.Current.Users.Count > 0;

    /// <summary>A number that grows with each change of the pinset.</summary>
    public ulong Sequence => consensus.State.Totals.Sequence;

    /// <summary>Completes when the pinset has changed since it had a <see cref="Sequence"/>.</summary>
    public Task WaitForChangeAsync(ulong sequence, CancellationToken cancellationToken) =>
        consensus.State.WaitForChangeAsync(sequence, cancellationToken);

    /// <summary>Returns the current space.</summary>
    public async Task<RepoSpace> ReadAsync(CancellationToken cancellationToken)
    {
        using var deadline = new Deadline(CallTimeout, timeProvider, cancellationToken);
        var stat = await connector.RepoStatAsync(new V1.Empty(), cancellationToken: deadline.Token);
        var waiting = stat.WaitingPins.Select(static pin => new WaitingPin(pin.Cid.ToCid(), ToBytes(pin.Bytes)));
        return new RepoSpace(ToBytes(stat.RepoSize), ToBytes(stat.StorageMax), long.CreateSaturating(stat.Unpins))
        {
            WaitingPins = [.. waiting.Where(DeservesRoom)],
            HasWaitingUploads = stat.WaitingUploads > 0,
            HasDoubtfulFetch = stat.HasDoubtfulFetch,
            NeedsCompaction = stat.NeedsCompaction,
            CannotStore = stat.StoreError.Length > 0,
        };
    }

    // The bound keeps sums of sizes from overflowing.
    private static long ToBytes(ulong bytes) => (long)Math.Min(bytes, 1UL << 56);

    /// <summary>A pin may have been removed or moved since it was rejected, and a quota may end its fetch even with room.</summary>
    private bool DeservesRoom(WaitingPin waiting)
    {
        if (consensus.State.Find(waiting.Cid) is not { } pin || pin.IsRemoteFor(localPeer))
            return false;
        return !(RequestedContent.IsOwned(pin) && ExceedsAllQuotas(waiting));
    }

    private bool ExceedsAllQuotas(WaitingPin waiting)
    {
        using var snapshot = consensus.State.CreateSnapshot();
        var users = consensus.State.Access.Current.Users;
        var owners = snapshot.Requests.ListVisible(waiting.Cid).Select(static request => request.Owner);
        return owners.Any() && owners.All(IsTooLargeFor);

        bool IsTooLargeFor(string owner) => users.TryGetValue(owner, out var user) && user.MaxBytes > 0 && waiting.Bytes > user.MaxBytes;
    }
}
