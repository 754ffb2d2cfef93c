using Cluster.Contracts;
using Cluster.Contracts.Api.V1;
using Cluster.Gateway.Budgets;
using Cluster.Gateway.Http;
using Cluster.Gateway.PublicApi.Content;
using Cluster.Hosting.PublicApi;
using Google.Protobuf;
using Grpc.AspNetCore.Server.Model;
using Grpc.Core;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Routing;
using Microsoft.Extensions.DependencyInjection;
using Route = Cluster.Gateway.Http.Route;

namespace Cluster.Gateway.PublicApi;

/// <summary>The call handlers of ASP.NET's gRPC server as routes of an <see cref="ApiServer"/>, which has no ASP.NET routing.</summary>
internal sealed class GrpcRoutes : IServiceMethodProvider<GrpcRoutes>, IEndpointRouteBuilder, IDisposable
{
    private readonly IReadOnlyList<ApiMethod> _methods;
    private readonly ServiceProvider _services;

    public GrpcRoutes(IReadOnlyList<ApiMethod> methods)
    {
        _methods = methods;
        var services = new ServiceCollection();
        services.AddLogging().AddRoutingCore().AddSingleton(this).AddSingleton<IServiceMethodProvider<GrpcRoutes>>(this);
        services.AddGrpc(options =>
        {
            options.MaxReceiveMessageSize = ApiMethod.MaxMessageSize;
            options.IgnoreUnknownServices = true;
        });
        _services = services.BuildServiceProvider();
        this.MapGrpcService<GrpcRoutes>();
        Router = new Router(DataSources.SelectMany(source => source.Endpoints).Select(CreateRoute));
    }

    public Router Router { get; }

    public IServiceProvider ServiceProvider => _services;

    public ICollection<EndpointDataSource> DataSources { get; } = [];

    public IApplicationBuilder CreateApplicationBuilder() => new ApplicationBuilder(_services);

    public void Dispose() => _services.Dispose();

    public void OnServiceMethodDiscovery(ServiceMethodProviderContext<GrpcRoutes> context)
    {
        foreach (var method in _methods)
        {
            var descriptor = method.Descriptor;
            var marshaller = Marshallers.Create<IMessage>(Serialize, input => Deserialize(method, input));
            context.AddDuplexStreamingMethod<IMessage, IMessage>(
                new(MethodType.DuplexStreaming, descriptor.Service.FullName, descriptor.Name, marshaller, marshaller),
                [method],
                (_, requests, responses, call) =>
                {
                    // A single response is flushed together with its status.
                    if (!descriptor.IsServerStreaming)
                        responses.WriteOptions = new WriteOptions(WriteFlags.BufferHint);
                    var request = call.GetHttpContext().Features.Get<RequestContext>()!;
                    var common = new ApiCallContext(request, method, call.Deadline, call.WriteResponseHeadersAsync)
                    {
                        Cancellation = call.CancellationToken,
                    };
                    return method.Invoke(requests, responses, common);
                });
        }
    }

    public static void Serialize(IMessage message, SerializationContext output)
    {
        output.SetPayloadLength(message.CalculateSize());
        message.WriteTo(output.GetBufferWriter());
        output.Complete();
    }

    private static IMessage Deserialize(ApiMethod method, DeserializationContext input)
    {
        try
        {
            var (parser, payload) = (method.Descriptor.InputType.Parser, input.PayloadAsReadOnlySequence());
            var request = (parser == AddRequest.Parser ? PooledAddData.Parse(payload) : null) ?? parser.ParseFrom(payload);

            // Protobuf skips the fields of a newer client. If one is a filter, the client would get too much and not know.
            return method.HasFilters && !request.Equals(parser.WithDiscardUnknownFields(true).ParseFrom(payload))
                ? throw ApiStatus.InvalidArgument(
                    "request", "it has a field that this peer does not know; upgrade the peer", ErrorCause.UnknownField)
                : request;
        }
        catch (InvalidProtocolBufferException error)
        {
            throw ApiStatus.InvalidArgument("request", error.Message);
        }
    }

    private Route CreateRoute(Endpoint endpoint)
    {
        var method = endpoint.Metadata.GetRequiredMetadata<ApiMethod>();
        return new Route("POST", method.Path, method.Permission, context =>
        {
            context.Features.Set(context);
            var http = new DefaultHttpContext(BudgetedFeatures.Create(context)) { RequestServices = _services };
            return new ValueTask(endpoint.RequestDelegate!(http));
        });
    }
}
