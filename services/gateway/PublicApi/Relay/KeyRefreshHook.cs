using Cluster.Contracts.Api.V1;
using Cluster.Gateway.Access;
using Cluster.Gateway.Clients;
using Google.Protobuf;
using Google.Protobuf.Reflection;
using Grpc.Core;

namespace Cluster.Gateway.PublicApi.Relay;

/// <summary>Waits until the key ring has a change of users or keys, so that the change applies to the client's next request.</summary>
internal sealed class KeyRefreshHook(ServiceClients peer, KeyRing keys) : IRelayHook
{
    private static readonly TimeSpan RefreshTimeout = TimeSpan.FromSeconds(10);

    public bool AppliesTo(MethodDescriptor method) => method.Service == UserService.Descriptor
        ? method.Name is "CreateUser" or "UpdateUser" or "DeleteUser" or "SuspendUser" or "ResumeUser" or "CreateKey" or "RotateKey"
            or "RevokeKey"
        : method.InputType == RestoreRecordsRequest.Descriptor;

    // The change may end the caller's own access, as the first key does. The response must still arrive.
    public void Before(IMessage request, ServerCallContext context) => context.GetRequest().IgnoreRevocation();

    public async Task AfterAsync(IMessage request, IMessage response, ServerCallContext context)
    {
        try
        {
            var latest = await peer.UnaryAsync(
                "GetAccessVersion", call => peer.Access.GetAccessVersionAsync(new(), call), RefreshTimeout, context.CancellationToken);
            await keys.WaitForVersionAsync(latest.Run, latest.Version, RefreshTimeout, context.CancellationToken);
        }
        catch (RpcException) when (!context.CancellationToken.IsCancellationRequested)
        {
            // The change is made, and its response may hold the only copy of a secret. The KeyWatcher reports the error and catches up.
        }
    }
}
