using Cluster.Contracts.Api.V1;
using Cluster.Gateway.Access;
using Cluster.Gateway.Clients;
using Cluster.Hosting.PublicApi;
using Cluster.Model.Configuration;
using Google.Protobuf;
using Google.Protobuf.Reflection;
using Grpc.Core;

namespace Cluster.Gateway.PublicApi.Relay;

/// <summary>Adds the URLs of this gateway's other APIs to the overview.</summary>
internal sealed class OverviewUrlHook(ClusterConfiguration configuration, ReaderAccess readers, Func<string?> getPinningServiceUrl)
    : IRelayHook
{
    /// <summary>The URL of the gateway of the peer's own Kubo, if links lead there. Keys close it.</summary>
    public string? KuboGatewayUrl { get; init; }

    public bool AppliesTo(MethodDescriptor method) => method.OutputType == Overview.Descriptor;

    public async Task AfterAsync(IMessage request, IMessage response, ServerCallContext context)
    {
        var overview = (Overview)response;
        overview.GatewayNeedsKey = await readers.NeedsKeyAsync(context.CancellationToken);
        var gateways = overview.GatewayNeedsKey ? [] : configuration.GetLinkGateways(Environment.MachineName);
        overview.Gateways.Add(gateways.Where(url => readers.IsClusterOpen || url != KuboGatewayUrl));
        overview.PinningServiceUrl = CurrentCaller.Value.SeesCluster() ? getPinningServiceUrl() ?? string.Empty : string.Empty;
    }
}
