using System.Reflection;
using System.Threading.Channels;
using Grpc.Core;

namespace Cluster.Simulation.Tests.Clusters;

/// <summary>Serves one call of any kind: it reads encoded requests and sends encoded responses.</summary>
internal delegate Task CallHandler(ChannelReader<byte[]> requests, Func<byte[], Task> send, ServerCallContext context);

/// <summary>The gRPC services of one peer. A service is created at its first call.</summary>
internal sealed class InProcessServer
{
    private static readonly Dictionary<Type, string[]> MethodNames = [];
    private static readonly Dictionary<Type, MethodInfo?> BindMethods = [];

    private readonly Dictionary<string, Lazy<Dictionary<string, CallHandler>>> _services = [];

    /// <summary>Returns whether a class implements a gRPC service.</summary>
    public static bool IsService(Type type) => FindBindMethod(type) is not null;

    public void Add(object service) => Add(service.GetType(), () => service);

    public void Add(Type type, Func<object> create)
    {
        if (!MethodNames.TryGetValue(type, out var names))
            MethodNames[type] = names = [.. Bind(type, null).Keys];
        var handlers = new Lazy<Dictionary<string, CallHandler>>(() => Bind(type, create()));
        foreach (var name in names)
            _services[name] = handlers;
    }

    public CallHandler Find(IMethod method) => _services.TryGetValue(method.FullName, out var handlers)
        ? handlers.Value[method.FullName]
        : throw new NotSupportedException($"the simulated peer does not serve {method.FullName}");

    private static Dictionary<string, CallHandler> Bind(Type type, object? service)
    {
        var binder = new Binder();
        FindBindMethod(type)!.Invoke(null, [binder, service]);
        return binder.Handlers;
    }

    private static MethodInfo? FindBindMethod(Type type)
    {
        if (BindMethods.TryGetValue(type, out var method))
            return method;
        var attribute = type.GetCustomAttribute<BindServiceMethodAttribute>();
        return BindMethods[type] = attribute?.BindType.GetMethod(attribute.BindMethodName, [typeof(ServiceBinderBase), type]);
    }

    private sealed class Binder : ServiceBinderBase
    {
        public Dictionary<string, CallHandler> Handlers { get; } = [];

        public override void AddMethod<TIn, TOut>(Method<TIn, TOut> method, UnaryServerMethod<TIn, TOut>? handler) =>
            Handlers[method.FullName] = async (requests, send, context) =>
            {
                var response = await handler!(method.RequestMarshaller.Decode(await requests.ReadAsync()), context);
                await send(method.ResponseMarshaller.Encode(response));
            };

        public override void AddMethod<TIn, TOut>(Method<TIn, TOut> method, ClientStreamingServerMethod<TIn, TOut>? handler) =>
            Handlers[method.FullName] = async (requests, send, context) =>
                await send(method.ResponseMarshaller.Encode(await handler!(new Reader<TIn>(requests, method.RequestMarshaller), context)));

        public override void AddMethod<TIn, TOut>(Method<TIn, TOut> method, ServerStreamingServerMethod<TIn, TOut>? handler) =>
            Handlers[method.FullName] = async (requests, send, context) => await handler!(
                method.RequestMarshaller.Decode(await requests.ReadAsync()), new Writer<TOut>(send, method.ResponseMarshaller), context);

        public override void AddMethod<TIn, TOut>(Method<TIn, TOut> method, DuplexStreamingServerMethod<TIn, TOut>? handler) =>
            Handlers[method.FullName] = (requests, send, context) =>
                handler!(new Reader<TIn>(requests, method.RequestMarshaller), new Writer<TOut>(send, method.ResponseMarshaller), context);
    }

    private sealed class Reader<T>(ChannelReader<byte[]> messages, Marshaller<T> marshaller) : IAsyncStreamReader<T>
    {
        public T Current { get; private set; } = default!;

        public async Task<bool> MoveNext(CancellationToken cancellationToken)
        {
            if (!await messages.WaitToReadAsync(cancellationToken))
                return false;
            Current = marshaller.Decode(await messages.ReadAsync(cancellationToken));
            return true;
        }
    }

    private sealed class Writer<T>(Func<byte[], Task> send, Marshaller<T> marshaller) : IServerStreamWriter<T>
    {
        public WriteOptions? WriteOptions { get; set; }

        public Task WriteAsync(T message) => send(marshaller.Encode(message));

        public Task WriteAsync(T message, CancellationToken cancellationToken) => WriteAsync(message);
    }
}
