using Cluster.Contracts;
using Cluster.Gateway.Clients;
using Google.Protobuf;
using Google.Protobuf.Reflection;
using Grpc.Core;

namespace Cluster.Gateway.PublicApi.Relay;

/// <summary>
/// Passes the calls of the methods that are marked with <c>relay</c> in the <see cref="ApiMethodTable"/> to consensus, where a feature
/// implements the public contract. Each call carries its caller, by which the feature confines a user to its own pins.
/// </summary>
internal sealed class MethodRelay(ServiceClients peer, params IRelayHook[] hooks)
{
    /// <summary>Returns a service of which the gateway implements no method itself.</summary>
    public ApiService CreateService(ServiceDescriptor descriptor) => new(descriptor, Bind: _ => { }) { Relay = this };

    public UnaryServerMethod<IMessage, IMessage> CreateHandler(MethodDescriptor descriptor, ApiTimeout timeout)
    {
        if (descriptor.IsClientStreaming || descriptor.IsServerStreaming)
            throw new InvalidOperationException($"{descriptor.FullName} cannot be relayed, because it has a stream");

        var (input, output) = (CreateMarshaller(descriptor.InputType), CreateMarshaller(descriptor.OutputType));
        var method = new Method<IMessage, IMessage>(MethodType.Unary, descriptor.Service.FullName, descriptor.Name, input, output);
        var applying = Array.FindAll(hooks, hook => hook.AppliesTo(descriptor));
        return async (request, context) =>
        {
            foreach (var hook in applying)
                hook.Before(request, context);
            var response = await peer.UnaryAsync(
                method.FullName,
                options => peer.Consensus.AsyncUnaryCall(method, host: null, options, request),
                GetLimit(timeout),
                context.CancellationToken);
            foreach (var hook in applying)
                await hook.AfterAsync(request, response, context);
            return response;
        };
    }

    private static TimeSpan GetLimit(ApiTimeout timeout) => timeout switch
    {
        ApiTimeout.Count => ServiceClients.CountDeadline,
        ApiTimeout.List => ServiceClients.ListDeadline,
        _ => ServiceClients.CallDeadline,
    };

    private static Marshaller<IMessage> CreateMarshaller(MessageDescriptor type) =>
        Marshallers.Create<IMessage>(GrpcRoutes.Serialize, input => type.Parser.ParseFrom(input.PayloadAsReadOnlySequence()));
}
