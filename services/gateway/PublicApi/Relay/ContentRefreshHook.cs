using Cluster.Contracts.Api.V1;
using Cluster.Gateway.Clients;
using Google.Protobuf;
using Google.Protobuf.Reflection;
using Grpc.Core;

namespace Cluster.Gateway.PublicApi.Relay;

/// <summary>
/// Makes the content gateway of this peer look its roots and denials up again. A script that has changed a denial, or has been told that
/// a version is live, then sees that in its next request.
/// </summary>
internal sealed class ContentRefreshHook(ServiceClients peer) : IRelayHook
{
    // A version goes live in the background, so even a call that only reads may be the first to report it.
    public bool AppliesTo(MethodDescriptor method) => method.Service == SiteService.Descriptor
        || method.Service == DenialService.Descriptor || method.InputType == RestoreRecordsRequest.Descriptor;

    public Task AfterAsync(IMessage request, IMessage response, ServerCallContext context)
    {
        peer.Holders.ForgetLocations();
        return Task.CompletedTask;
    }
}
