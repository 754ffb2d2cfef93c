using Cluster.Contracts.Api.V1;
using Cluster.Model.Configuration;
using Google.Protobuf;
using Google.Protobuf.Reflection;
using Grpc.Core;

namespace Cluster.Gateway.PublicApi.Relay;

/// <summary>Adds to each site of a response the URL under which the local content gateway serves it.</summary>
/// <param name="gateway">The settings of the local content gateway; null if it is off.</param>
internal sealed class SiteUrlHook(ContentApiSection? gateway) : IRelayHook
{
    public bool AppliesTo(MethodDescriptor method) =>
        method.OutputType == Site.Descriptor || method.OutputType == ListSitesResponse.Descriptor;

    public Task AfterAsync(IMessage request, IMessage response, ServerCallContext context)
    {
        IEnumerable<Site> sites = response is ListSitesResponse list ? list.Sites : [(Site)response];
        foreach (var site in sites)
            site.Url = SiteUrlBuilder.Build(gateway, site.Name, site.Hosts.FirstOrDefault());
        return Task.CompletedTask;
    }
}
