using Cluster.Model;
using Cluster.Model.Configuration;

namespace Cluster.Hosting.Stores;

/// <summary>Tells from the records of an earlier release whether it has held back garbage collection. Does no I/O.</summary>
public static class EarlierCollections
{
    public const string Variable = "CLUSTER_REPLICAS_GCINTERVAL";

    /// <summary>The interval that <c>daemon --init</c> writes for a new repository.</summary>
    public static readonly GoDuration DefaultInterval = GoDuration.FromHours(24);

    /// <summary>Returns whether the interval is the one that <c>daemon --init</c> writes, and no variable asks for it.</summary>
    public static bool HasDefault(ClusterConfiguration configuration, string? variable) =>
        configuration.Replicas.GcInterval == DefaultInterval && string.IsNullOrEmpty(variable);

    /// <summary>
    /// Returns whether the peer has lost its pinset without an operator accepting that, or has only the default interval beside a
    /// repository that it has not created.
    /// </summary>
    public static bool WereWithheld(StoreRecord record, bool hasDefault, bool withIpfs) =>
        record.Stores.Values.Any(static store => store.FollowsLoss)
        || (record.CollectsByDefault && hasDefault
            && !(withIpfs && record.Stores.GetValueOrDefault(StoreLocation.RepositoryName) is { IsAdopted: false, IsReplaced: false }));
}
