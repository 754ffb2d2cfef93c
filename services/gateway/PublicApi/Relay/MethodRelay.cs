using Cluster.Contracts;
using Cluster.Gateway.Clients;
using Cluster.Hosting.PublicApi;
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

    public UnaryServerMethod<IMessage, IMessage> CreateHandler(MethodDescriptor descriptor, ApiMethodFacts facts)
    {
        var method = CreateMethod(MethodType.Unary, descriptor);
        UnaryServerMethod<IMessage, IMessage> send = async (request, context) =>
        {
            if (facts.IsList)
                await context.GetRequest().BeginListAsync();
            return await (facts.Timeout == ApiTimeout.Watched
                ? peer.WhileConsensusAnswersAsync(method.FullName, Send, context.CancellationToken)
                : peer.UnaryAsync(method.FullName, Send, facts.Timeout.ToTimeSpan(), context.CancellationToken));

            AsyncUnaryCall<IMessage> Send(CallOptions options) => peer.Consensus.AsyncUnaryCall(method, host: null, options, request);
        };
        return hooks.Where(hook => hook.AppliesTo(descriptor))
            .Aggregate(send, (inner, hook) => (request, context) => hook.InvokeAsync(request, context, inner));
    }

    /// <summary>Relays a stream of any length. A repeatable call is sent again only until its first response has arrived.</summary>
    public ServerStreamingServerMethod<IMessage, IMessage> CreateStreamHandler(MethodDescriptor descriptor, ApiMethodFacts facts)
    {
        var method = CreateMethod(MethodType.ServerStreaming, descriptor);
        return async (request, responses, context) =>
        {
            if (facts.IsList)
                await context.GetRequest().BeginListAsync();
            var (call, hasMessage) = await peer.OpenListAsync(
                method.FullName,
                options => peer.Consensus.AsyncServerStreamingCall(method, host: null, options, request),
                context.CancellationToken);
            using (call)
            {
                for (; hasMessage; hasMessage = await call.ResponseStream.MoveNext(context.CancellationToken))
                    await responses.WriteAsync(call.ResponseStream.Current, context.CancellationToken);
            }
        };
    }

    private static Method<IMessage, IMessage> CreateMethod(MethodType type, MethodDescriptor method) => method.IsClientStreaming
        ? throw new InvalidOperationException($"{method.FullName} cannot be relayed, because it takes a stream")
        : new(type, method.Service.FullName, method.Name, CreateMarshaller(method.InputType), CreateMarshaller(method.OutputType));

    private static Marshaller<IMessage> CreateMarshaller(MessageDescriptor type) =>
        Marshallers.Create<IMessage>(GrpcRoutes.Serialize, input => type.Parser.ParseFrom(input.PayloadAsReadOnlySequence()));
}
