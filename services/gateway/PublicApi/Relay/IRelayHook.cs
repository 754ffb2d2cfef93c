using Google.Protobuf;
using Google.Protobuf.Reflection;
using Grpc.Core;

namespace Cluster.Gateway.PublicApi.Relay;

/// <summary>Work around a relayed call that only the gateway can do, because it needs the gateway's own state or the request.</summary>
internal interface IRelayHook
{
    /// <summary>Returns whether the hook runs for a method. It is asked once for each method.</summary>
    bool AppliesTo(MethodDescriptor method);

    /// <summary>Runs before the request is sent to consensus.</summary>
    void Before(IMessage request, ServerCallContext context)
    {
    }

    /// <summary>Runs after a successful call and before the client gets the response, which the hook may change.</summary>
    Task AfterAsync(IMessage request, IMessage response, ServerCallContext context) => Task.CompletedTask;

    /// <summary>Runs around a unary call. A hook implements this only if it has to replace the request or the response.</summary>
    async Task<IMessage> InvokeAsync(IMessage request, ServerCallContext context, UnaryServerMethod<IMessage, IMessage> send)
    {
        Before(request, context);
        var response = await send(request, context);
        await AfterAsync(request, response, context);
        return response;
    }
}
