using Cluster.Contracts.Api.V1;
using Cluster.Gateway.Access;
using Cluster.Gateway.Clients;
using Cluster.Gateway.Content.Links;
using Cluster.Gateway.PublicApi.Content;
using Cluster.Model.Configuration;
using Cluster.Web.Routing;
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
/// <param name="readers">Tells whether the CID alone would do.</param>
internal sealed class LinkUrlHook(ServiceClients peer, ContentApiSection? gateway, ReaderAccess readers) : IRelayHook
{
    private readonly ContentReader _reader = new(peer);

    public bool AppliesTo(MethodDescriptor method) => method.Service == LinkService.Descriptor;

    public async Task<IMessage> InvokeAsync(IMessage request, ServerCallContext context, UnaryServerMethod<IMessage, IMessage> send)
    {
        var wanted = (CreateLinkRequest)request;
        var resolved = await peer.ResolveAsync(wanted.Cid, wanted.Path, context.CancellationToken);
        wanted.Cid = resolved.Cid;
        wanted.Path = resolved.Path;

        // A version that restores an earlier one shares its pin, whose time would make its files look older than those they replace.
        wanted.ModifyTime ??= resolved.Version?.CreateTime is { Seconds: > 0 } created ? created : null;
        var link = (Link)await send(wanted, context);
        var target = await _reader.FindAsync(wanted.Cid, wanted.Path, context.CancellationToken);
        var entry = await _reader.DescribeAsync(target, context.CancellationToken);

        // The name is signed, but the content may be read only after consensus has allowed the link. A better name needs a second call.
        if (entry.Type == EntryType.File && target.Path.Length == 0 && wanted.Name.Length == 0 && LinkNames.GetExtension(link.Name) == "")
        {
            var start = await _reader.ReadStartAsync(target, FileExtensions.SampleLength, context.CancellationToken);
            wanted.Name = LinkNames.FromTitle((link.Name.Length > 0 ? link.Name : "file") + FileExtensions.Guess(start));
            link = (Link)await send(wanted, context);
        }

        link.Path += entry.Type == EntryType.File ? VerifiedLink.GetFilePath(link.Name) : "/";
        if (gateway?.GetLinkUrl(Environment.MachineName) is { } origin)
        {
            link.Url = origin + link.Path;
            link.GatewayOpen = !await readers.NeedsKeyAsync(context.CancellationToken);
        }

        return link;
    }
}
