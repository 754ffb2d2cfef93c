using Cluster.Contracts.Api.V1;
using Cluster.Model.Configuration;

namespace Cluster.Hosting.Configuration;

/// <summary>Decides whether the content gateway asks for keys because the cluster has some, although no setting says so.</summary>
public sealed class ContentAccess(ClusterConfiguration configuration, IpfsNetworkProbe network)
{
    /// <summary>Returns whether keys close the gateway. An unknown network counts as private, so that doubt gives nothing away.</summary>
    public static bool FollowsKeys(ClusterConfiguration configuration, IpfsReach reach) => IsUndecided(configuration) && reach switch
    {
        IpfsReach.Public => false,

        // Every local program can fetch from such an IPFS daemon anyway.
        IpfsReach.Loopback => Findings.IsExposed(configuration.ContentApi),
        _ => true,
    };

    /// <inheritdoc cref="FollowsKeys"/>
    public async ValueTask<bool> FollowsKeysAsync(CancellationToken cancellationToken) =>
        IsUndecided(configuration) && FollowsKeys(configuration, await network.ReadAsync(cancellationToken));

    /// <summary>Does the same for a report, which must not wait for the IPFS daemon. False while its network is unknown.</summary>
    public bool IsKnownToFollowKeys() =>
        IsUndecided(configuration) && network.Peek() is not IpfsReach.Unknown and var reach && FollowsKeys(configuration, reach);

    // A follower accepts no keys.
    private static bool IsUndecided(ClusterConfiguration configuration) =>
        ContentProtection.GetAccess(configuration) == GatewayAccess.OpenByDefault && !configuration.Cluster.FollowerMode;
}
