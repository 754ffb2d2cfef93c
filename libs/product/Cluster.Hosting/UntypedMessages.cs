using Grpc.Core;

namespace Cluster.Hosting;

/// <summary>
/// Adapters that let gRPC's client and server handle all messages as <see cref="object"/>. Otherwise a native program builds their
/// generic types anew for each method, in about 100 KB that it never frees.
/// </summary>
internal static class UntypedMessages
{
    public static Method<object, object> Untype<TIn, TOut>(Method<TIn, TOut> method) =>
        new(method.Type, method.ServiceName, method.Name, Untype(method.RequestMarshaller), Untype(method.ResponseMarshaller));

    private static Marshaller<object> Untype<T>(Marshaller<T> marshaller) =>
        new((message, output) => marshaller.ContextualSerializer((T)message, output), input => marshaller.ContextualDeserializer(input)!);

    internal sealed class Reader<T>(IAsyncStreamReader<object> inner) : IAsyncStreamReader<T>
    {
        public T Current => (T)inner.Current;

        public Task<bool> MoveNext(CancellationToken cancellationToken) => inner.MoveNext(cancellationToken);
    }

    internal sealed class Writer<T>(IAsyncStreamWriter<object> inner) : IServerStreamWriter<T>, IClientStreamWriter<T>
    {
        public WriteOptions? WriteOptions
        {
            get => inner.WriteOptions;
            set => inner.WriteOptions = value;
        }

        public Task WriteAsync(T message) => inner.WriteAsync(message!);

        public Task WriteAsync(T message, CancellationToken cancellationToken) => inner.WriteAsync(message!, cancellationToken);

        public Task CompleteAsync() => ((IClientStreamWriter<object>)inner).CompleteAsync();
    }
}
