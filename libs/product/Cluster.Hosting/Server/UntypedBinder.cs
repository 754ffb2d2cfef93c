using Grpc.Core;
using static Cluster.Hosting.UntypedMessages;

namespace Cluster.Hosting.Server;

/// <summary>Collects methods of a gRPC service with <see cref="UntypedMessages"/>.</summary>
internal sealed class UntypedBinder : ServiceBinderBase
{
    public List<Binding> Bindings { get; } = [];

    public override void AddMethod<TIn, TOut>(Method<TIn, TOut> method, UnaryServerMethod<TIn, TOut>? handler) =>
        Add(method, new UnaryServerMethod<object, object>(async (request, call) => await handler!((TIn)request, call)));

    public override void AddMethod<TIn, TOut>(Method<TIn, TOut> method, ClientStreamingServerMethod<TIn, TOut>? handler) =>
        Add(method, new ClientStreamingServerMethod<object, object>(async (input, call) => await handler!(new Reader<TIn>(input), call)));

    public override void AddMethod<TIn, TOut>(Method<TIn, TOut> method, ServerStreamingServerMethod<TIn, TOut>? handler) =>
        Add(method, new ServerStreamingServerMethod<object, object>((request, output, call) =>
            handler!((TIn)request, new Writer<TOut>(output), call)));

    public override void AddMethod<TIn, TOut>(Method<TIn, TOut> method, DuplexStreamingServerMethod<TIn, TOut>? handler) =>
        Add(method, new DuplexStreamingServerMethod<object, object>((input, output, call) =>
            handler!(new Reader<TIn>(input), new Writer<TOut>(output), call)));

    private void Add<TIn, TOut>(Method<TIn, TOut> method, Delegate handler) => Bindings.Add(new(Untype(method), handler));

    internal sealed record Binding(Method<object, object> Method, Delegate Handler);
}
