using Cluster.Consensus.Metrics;
using Cluster.Consensus.Replication;
using Cluster.Contracts.V1;
using Cluster.Model;
using Libp2p;

namespace Cluster.Consensus.Pinning;

/// <summary>Explains to <c>health</c> and <c>doctor</c> why expired pins stay. Thread-safe.</summary>
public sealed class ExpiryDiagnosis(PeerId self, IConsensus consensus, KnownMembers known, MetricCache metrics, TimeProvider timeProvider)
{
    private const int MaxNamedPeers = 5;

    private const string Cure =
        "Start the missing peers. If one is gone for good, run \"ipfs-cluster-ctl peers drain PEER\", and it no longer counts.";

    /// <summary>Returns a finding if something has expired and a majority of the known members is silent; otherwise null.</summary>
    public async Task<Finding?> RunAsync(CancellationToken cancellationToken)
    {
        // A Raft cluster without a majority accepts no writes at all, and reports that itself.
        if (consensus.HasExplicitPeerset || !HasExpired())
            return null;
        var quorum = await known.GetQuorumAsync(cancellationToken);
        var present = metrics.Latest("ping").Select(ping => ping.Peer).Append(self).ToHashSet();
        if (quorum.IsReachedBy(present))
            return null;
        var missing = quorum.Members.Except(present).Select(static peer => peer.ToString()).Order(StringComparer.Ordinal).ToList();
        var names = string.Join(", ", missing.Take(MaxNamedPeers)) + (missing.Count > MaxNamedPeers ? " and others" : string.Empty);
        var description = $"Expired pins are not removed, because that needs {quorum.Size} of the {quorum.Members.Count} known peers, "
            + $"and these do not respond: {names}.";
        return new Finding { Topic = "expiry", Description = description, Cure = Cure };
    }

    private bool HasExpired()
    {
        var now = GoTime.Now(timeProvider);
        using var snapshot = consensus.State.CreateSnapshot();
        using var expired = snapshot.ExpiringBefore(now.UnixSeconds);
        return expired.MoveNext() || snapshot.Owned.ListExpiring().FirstOrDefault()?.ExpireAt < now;
    }
}
