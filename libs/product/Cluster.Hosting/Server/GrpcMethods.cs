using Grpc.AspNetCore.Server.Model;
using Grpc.Core;
using Microsoft.Extensions.DependencyInjection;

namespace Cluster.Hosting.Server;

/// <summary>The methods of all gRPC services of a process, with <see cref="UntypedMessages"/>. Each is bound at its first call.</summary>
internal sealed class GrpcMethods(IReadOnlyList<ServiceBinding> services, IServiceProvider provider) : IServiceMethodProvider<GrpcMethods>
{
    public void OnServiceMethodDiscovery(ServiceMethodProviderContext<GrpcMethods> context)
    {
        foreach (var service in services)
        {
            foreach (var method in service.Methods)
            {
                Add(context, method, new(
                    () => service.Bind(method.Name, provider.GetRequiredService(service.Type)), LazyThreadSafetyMode.PublicationOnly));
            }
        }
    }

    private static void Add(ServiceMethodProviderContext<GrpcMethods> context, IMethod typed, Lazy<UntypedBinder.Binding> binding)
    {
        var marshaller = new Marshaller<object>(
            (message, output) => binding.Value.Method.ResponseMarshaller.ContextualSerializer(message, output),
            input => binding.Value.Method.RequestMarshaller.ContextualDeserializer(input));
        var method = new Method<object, object>(typed.Type, typed.ServiceName, typed.Name, marshaller, marshaller);
        switch (method.Type)
        {
            case MethodType.Unary:
                context.AddUnaryMethod(method, [], (_, request, call) =>
                    ((UnaryServerMethod<object, object>)binding.Value.Handler)(request, call));
                break;
            case MethodType.ClientStreaming:
                context.AddClientStreamingMethod(method, [], (_, requests, call) =>
                    ((ClientStreamingServerMethod<object, object>)binding.Value.Handler)(requests, call));
                break;
            case MethodType.ServerStreaming:
                context.AddServerStreamingMethod(method, [], (_, request, responses, call) =>
                    ((ServerStreamingServerMethod<object, object>)binding.Value.Handler)(request, responses, call));
                break;
            default:
                context.AddDuplexStreamingMethod(method, [], (_, requests, responses, call) =>
                    ((DuplexStreamingServerMethod<object, object>)binding.Value.Handler)(requests, responses, call));
                break;
        }
    }
}
