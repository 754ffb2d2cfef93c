using Cluster.Contracts;
using Cluster.Gateway.Access;
using Cluster.Gateway.Budgets;
using Cluster.Gateway.Http;
using Cluster.Hosting.PublicApi;
using Google.Protobuf;
using Google.Protobuf.Reflection;
using Grpc.Core;
using Microsoft.Extensions.Logging;

namespace Cluster.Gateway.PublicApi;

/// <summary>Turns the handlers of a service into <see cref="ApiMethod"/>s, which throw only statuses with details.</summary>
internal sealed class ApiMethodBinder(ApiService service, ILogger logger, CancellationToken stopping) : ServiceBinderBase
{
    private readonly List<ApiMethod> _methods = [];

    public List<ApiMethod> Bind()
    {
        service.Bind(this);
        foreach (var method in service.Descriptor.Methods)
        {
            if (service.Relay is not { } relay || FindFacts(method) is not { IsRelayed: true } facts)
                continue;
            if (method.IsServerStreaming)
                Add(method, ToDuplex(relay.CreateStreamHandler(method, facts)));
            else
                Add(method, ToDuplex(relay.CreateHandler(method, facts)));
        }

        return _methods;
    }

    public override void AddMethod<TRequest, TResponse>(
        Method<TRequest, TResponse> method, UnaryServerMethod<TRequest, TResponse>? handler) => Add(method, ToDuplex(handler!));

    public override void AddMethod<TRequest, TResponse>(
        Method<TRequest, TResponse> method, ClientStreamingServerMethod<TRequest, TResponse>? handler) =>
        Add(method, async (requests, responses, context) =>
            await responses.WriteAsync((IMessage)await handler!(new Reader<TRequest>(requests), context)));

    public override void AddMethod<TRequest, TResponse>(
        Method<TRequest, TResponse> method, ServerStreamingServerMethod<TRequest, TResponse>? handler) => Add(method, ToDuplex(handler!));

    public override void AddMethod<TRequest, TResponse>(
        Method<TRequest, TResponse> method, DuplexStreamingServerMethod<TRequest, TResponse>? handler) =>
        Add(method, (requests, responses, context) => handler!(new Reader<TRequest>(requests), new Writer<TResponse>(responses), context));

    private static DuplexStreamingServerMethod<IMessage, IMessage> ToDuplex<TRequest, TResponse>(
        UnaryServerMethod<TRequest, TResponse> handler)
        where TRequest : class
        where TResponse : class => async (requests, responses, context) =>
        {
            var response = (IMessage)await handler((TRequest)await ReadSingleAsync(requests, context), context);
            // Only a flush before the end of the call charges a slow reader to the budget.
            if (response.CalculateSize() > BudgetLease.FreeBytes)
                responses.WriteOptions = null;
            await responses.WriteAsync(response);
        };

    private static DuplexStreamingServerMethod<IMessage, IMessage> ToDuplex<TRequest, TResponse>(
        ServerStreamingServerMethod<TRequest, TResponse> handler)
        where TRequest : class
        where TResponse : class => async (requests, responses, context) =>
            await handler((TRequest)await ReadSingleAsync(requests, context), new Writer<TResponse>(responses), context);

    private static async ValueTask<IMessage> ReadSingleAsync(IAsyncStreamReader<IMessage> requests, ServerCallContext context)
    {
        var request = await requests.MoveNext(context.CancellationToken) ? requests.Current : null;
        return request is not null && !await requests.MoveNext(context.CancellationToken)
            ? request
            : throw ApiStatus.InvalidArgument("request", "this method takes exactly one message");
    }

    private static ApiMethodFacts? FindFacts(MethodDescriptor method) => ApiMethodTable.Find(method.Service.FullName, method.Name);

    private static Permission GetPermission(MethodDescriptor method) =>
        Enum.TryParse<Permission>(FindFacts(method)?.Permission, out var permission)
            ? permission
            : throw new InvalidOperationException($"{method.FullName} has no valid permission in methods.json");

    // The generated code binds every method of a contract, also those that the relay serves.
    private void Add(IMethod method, DuplexStreamingServerMethod<IMessage, IMessage> handler)
    {
        var descriptor = service.Descriptor.FindMethodByName(method.Name);
        if (service.Relay is null || FindFacts(descriptor) is not { IsRelayed: true })
            Add(descriptor, handler);
    }

    private void Add(MethodDescriptor descriptor, DuplexStreamingServerMethod<IMessage, IMessage> handler)
    {
        _methods.Add(new ApiMethod(descriptor, service.Permission ?? GetPermission(descriptor), async (requests, responses, context) =>
        {
            var (aborted, request) = (context.CancellationToken, context.GetRequest());
            // A stream may never end, and would delay the shutdown.
            using var ended = CancellationTokenSource.CreateLinkedTokenSource(aborted, descriptor.IsServerStreaming ? stopping : default);
            ((ApiCallContext)context).Cancellation = ended.Token;
            request.CancelWhenAccessEnds(ended);
            try
            {
                await handler(requests, responses, context);
            }
            catch (Exception) when (aborted.IsCancellationRequested)
            {
                throw new RpcException(Status.DefaultCancelled);
            }
            catch (Exception) when (ended.IsCancellationRequested && request.AccessEnded.IsCancellationRequested)
            {
                throw ApiStatus.FromHttp(401, "unauthorized: the credentials were revoked, have expired or have another role now");
            }
            catch (Exception) when (ended.IsCancellationRequested)
            {
                throw ApiStatus.Create(StatusCode.Unavailable, ErrorCause.ShuttingDown, "the peer is shutting down");
            }
            catch (LimitException error)
            {
                throw ApiStatus.FromHttp(error.Status, error.Message);
            }
            catch (RpcException error)
            {
                throw ApiStatus.WithDetails(error);
            }
            catch (IOException error)
            {
                throw ApiStatus.Create(StatusCode.Aborted, ErrorCause.RequestBroken, $"could not read the request: {error.Message}");
            }
            catch (Exception error)
            {
                GatewayLog.HandlerFailed(logger, "call", context.Method, error);
                throw ApiStatus.Create(StatusCode.Internal, ErrorCause.Unspecified, error.Message);
            }
            finally
            {
                request.IgnoreRevocation();
            }
        }));
    }

    private sealed class Reader<T>(IAsyncStreamReader<IMessage> inner) : IAsyncStreamReader<T>
    {
        public T Current => (T)inner.Current;

        public Task<bool> MoveNext(CancellationToken cancellationToken) => inner.MoveNext(cancellationToken);
    }

    private sealed class Writer<T>(IServerStreamWriter<IMessage> inner) : IServerStreamWriter<T>
    {
        public WriteOptions? WriteOptions
        {
            get => inner.WriteOptions;
            set => inner.WriteOptions = value;
        }

        public Task WriteAsync(T message) => inner.WriteAsync((IMessage)message!);

        public Task WriteAsync(T message, CancellationToken cancellationToken) => inner.WriteAsync((IMessage)message!, cancellationToken);
    }
}
