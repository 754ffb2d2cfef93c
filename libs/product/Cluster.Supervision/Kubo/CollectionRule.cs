using Cluster.Hosting.Stores;
using Cluster.Model;
using Cluster.Model.Configuration;

namespace Cluster.Supervision;

/// <summary>
/// Confines the garbage collection that <c>daemon --init</c> turns on to a repository that the peer has created. Any other one may hold
/// unpinned content of its owner. Does no I/O.
/// </summary>
public static class CollectionRule
{
    public const string Variable = "CLUSTER_REPLICAS_GCINTERVAL";

    public static readonly GoDuration DefaultInterval = GoDuration.FromHours(24);

    /// <summary>Returns whether the interval is the one that <c>daemon --init</c> writes, and no variable asks for it.</summary>
    public static bool HasDefault(ClusterConfiguration configuration, IReadOnlyDictionary<string, string> environment) =>
        configuration.Replicas.GcInterval == DefaultInterval && string.IsNullOrEmpty(environment.GetValueOrDefault(Variable));

    /// <summary>Returns whether this run must not collect garbage although <c>service.json</c> has an interval.</summary>
    public static bool IsWithheld(
        StoreRecord record, ClusterConfiguration configuration, IReadOnlyDictionary<string, string> environment, bool withIpfs) =>
        record.CollectsByDefault && HasDefault(configuration, environment)
        && !(withIpfs && record.Stores.GetValueOrDefault(StoreLocation.RepositoryName) is { IsAdopted: false, IsReplaced: false });
}
