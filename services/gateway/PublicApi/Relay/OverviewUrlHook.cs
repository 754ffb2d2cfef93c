using Cluster.Contracts.Api.V1;
using Cluster.Gateway.Clients;
using Cluster.Hosting.PublicApi;
using Cluster.Model.Configuration;
using Google.Protobuf;
using Google.Protobuf.Reflection;
using Grpc.Core;

namespace Cluster.Gateway.PublicApi.Relay;

/// <summary>Adds the URLs of this gateway's other APIs to the overview.</summary>
internal sealed class OverviewUrlHook(ClusterConfiguration configuration, Func<string?> getPinningServiceUrl) : IRelayHook
{
    public bool AppliesTo(MethodDescriptor method) => method.OutputType == Overview.Descriptor;

    public Task AfterAsync(IMessage request, IMessage response, ServerCallContext context)
    {
        var overview = (Overview)response;
        overview.Gateways.Add(configuration.GetLinkGateways(Environment.MachineName));
        overview.GatewayNeedsKey = configuration.ContentNeedsKey;
        overview.PinningServiceUrl = CurrentCaller.Value.SeesCluster() ? getPinningServiceUrl() ?? string.Empty : string.Empty;
        return Task.CompletedTask;
    }
}
