using Cluster.Contracts;
using Cluster.Gateway.Http;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;

namespace Cluster.Gateway.PublicApi;

/// <summary>The routes of the public API. They are built at the first request, so that an unused API takes no memory.</summary>
internal sealed class PublicApiRouter : IApiExtension, IDisposable
{
    private readonly PublicApiErrors _jsonErrors = new(isGrpc: false);
    private readonly PublicApiErrors _grpcErrors = new(isGrpc: true);
    private readonly Lazy<Router> _json;
    private readonly Lazy<Router> _connect;
    private readonly Lazy<GrpcRoutes> _grpc;

    public PublicApiRouter(
        Func<ApiService[]> createServices,
        Func<Route[]> createPlainRoutes,
        IHostApplicationLifetime lifetime,
        TimeProvider timeProvider,
        ILogger logger)
    {
        var services = new Lazy<ApiService[]>(createServices);
        _json = new(() =>
        {
            var methods = Bind(services.Value);
            var plain = createPlainRoutes().Concat(services.Value.SelectMany(service => service.CreateRoutes(methods)));
            return new Router(plain.UnionBy(JsonRoutes.Create(methods, timeProvider), route => (route.Method, route.Pattern)));
        });
        _connect = new(() => new Router(Backup.ConnectCall.CreateRoutes(Bind(services.Value), timeProvider)));
        _grpc = new(() => new GrpcRoutes(Bind(StandardServices.AddTo(services.Value, lifetime))));

        ApiMethod[] Bind(ApiService[] all) =>
            [.. all.SelectMany(service => new ApiMethodBinder(service, logger, lifetime.ApplicationStopping).Bind())];
    }

    /// <summary>The routes of JSON and gRPC.</summary>
    public IEnumerable<Route> Routes => _json.Value.Routes.Concat(_grpc.Value.Router.Routes);

    public static bool IsJson(string path) => path.StartsWith(ApiJson.PathPrefix, StringComparison.Ordinal);

    public (Router Router, ApiErrors Errors)? Find(RequestContext context)
    {
        if (IsJson(context.Path))
            return (context.RequestHeaders.ContentType == ConnectEnvelope.ContentType ? _connect.Value : _json.Value, _jsonErrors);
        var isGrpc = context.Protocol == "HTTP/2"
            && context.RequestHeaders.ContentType.ToString().StartsWith("application/grpc", StringComparison.OrdinalIgnoreCase);
        return isGrpc ? (_grpc.Value.Router, _grpcErrors) : null;
    }

    public void Dispose()
    {
        if (_grpc.IsValueCreated)
            _grpc.Value.Dispose();
    }
}
