using Cluster.Contracts.Api.V1;
using Cluster.Gateway.Clients;
using Cluster.Gateway.Content.Links;
using Cluster.Gateway.PublicApi.Content;
using Cluster.Model.Configuration;
using Google.Protobuf;
using Google.Protobuf.Reflection;
using Grpc.Core;

namespace Cluster.Gateway.PublicApi.Relay;

/// <summary>
/// Turns a signed token into a URL of the local content gateway. It looks the entry up, so that a mistyped path fails for the sender of the
/// link and not for its reader.
/// </summary>
/// <param name="peer">The clients of the services.</param>
/// <param name="gateway">The settings of the local content gateway; null if it is off.</param>
internal sealed class LinkUrlHook(ServiceClients peer, ContentApiSection? gateway) : IRelayHook
{
    private readonly ContentReader _reader = new(peer);

    public bool AppliesTo(MethodDescriptor method) => method.Service == LinkService.Descriptor;

    public async Task AfterAsync(IMessage request, IMessage response, ServerCallContext context)
    {
        var (wanted, link) = ((CreateLinkRequest)request, (Link)response);
        var target = await _reader.FindAsync(wanted.Cid, wanted.Path, context.CancellationToken);
        var entry = await _reader.DescribeAsync(target, context.CancellationToken);
        link.Path += entry.Type == EntryType.File ? VerifiedLink.GetFilePath(link.Name) : "/";
        if (gateway?.GetLinkUrl(Environment.MachineName) is { } origin)
            (link.Url, link.GatewayOpen) = (origin + link.Path, !gateway.NeedsKey);
    }
}
