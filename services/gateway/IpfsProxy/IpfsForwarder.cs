using System.Buffers;
using System.Net;
using Cluster.Gateway.Clients;
using Cluster.Gateway.Http;
using Cluster.Gateway.IpfsProxy.Reading;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Abstractions;
using Yarp.ReverseProxy.Forwarder;

namespace Cluster.Gateway.IpfsProxy;

/// <summary>Forwards requests to the IPFS daemon and its responses to the client, both as streams. Thread-safe.</summary>
internal sealed class IpfsForwarder : IAsyncDisposable
{
    // Commands may be silent for hours (garbage collection, unavailable content): clients and the daemon have timeouts of their own.
    private static readonly ForwarderRequestConfig Config = new()
    {
        ActivityTimeout = TimeSpan.FromHours(24),
        Version = HttpVersion.Version11,
        VersionPolicy = HttpVersionPolicy.RequestVersionExact,
    };

    private readonly ServiceClients peer;
    private readonly IpfsRpcClient daemon;
    private readonly ILogger logger;
    private readonly ServiceProvider services;
    private readonly IHttpForwarder forwarder;

    public IpfsForwarder(ServiceClients peer, IpfsRpcClient daemon, ILogger logger)
    {
        this.peer = peer;
        this.daemon = daemon;
        this.logger = logger;
        // Errors are logged here, in the facility of the proxy.
        services = new ServiceCollection().AddSingleton(typeof(ILogger<>), typeof(NullLogger<>)).AddHttpForwarder().BuildServiceProvider();
        forwarder = services.GetRequiredService<IHttpForwarder>();
    }

    /// <summary>Forwards a request. If the daemon cannot be reached, the response is an empty 502.</summary>
    public async ValueTask ForwardAsync(RequestContext exchange)
    {
        IHttpResponseBodyFeature original = exchange.Features.GetRequiredFeature<IHttpResponseBodyFeature>();
        using var body = new ForwardedBody(exchange, original);
        var features = new FeatureCollection(exchange.Features);
        features.Set<IHttpResponseBodyFeature>(new StreamResponseBodyFeature(body, original));
        var context = new DefaultHttpContext(features);
        var transformer = new Transformer(exchange, peer, daemon, body, logger);
        ForwarderError error = await forwarder.SendAsync(context, daemon.Prefix, daemon.Http, Config, transformer);
        exchange.Count(body.Written);
        if (error == ForwarderError.None || exchange.Aborted.IsCancellationRequested) return;
        Exception? cause = context.GetForwarderErrorFeature()?.Exception;
        GatewayLog.ForwardFailed(logger, exchange.Method, exchange.LoggedTarget, cause?.InnerException?.Message ?? cause?.Message ?? error.ToString());
    }

    /// <inheritdoc/>
    public ValueTask DisposeAsync() => services.DisposeAsync();

    private sealed class Transformer(RequestContext exchange, ServiceClients peer, IpfsRpcClient daemon, ForwardedBody body, ILogger logger)
        : HttpTransformer
    {
        private const string ErrorTrailer = "X-Stream-Error";

        public override async ValueTask TransformRequestAsync(HttpContext httpContext, HttpRequestMessage proxyRequest, string destinationPrefix, CancellationToken cancellationToken)
        {
            await base.TransformRequestAsync(httpContext, proxyRequest, destinationPrefix, cancellationToken);
            RequestTarget target = exchange.Target;
            proxyRequest.RequestUri = daemon.GetUri(target.Query.Length == 0 ? target.RawPath : $"{target.RawPath}?{target.Query}");
            proxyRequest.Headers.Host = exchange.RequestHeaders.Host;
            ForwardedHeaders.RemoveConsumed(exchange, proxyRequest);
            ForwardedHeaders.AddForwardedFor(exchange, proxyRequest);

            // A reverse proxy before Kubo must not compress what is to be hashed.
            if (ReadCommand.Parse(exchange) is not null) proxyRequest.Headers.Remove("Accept-Encoding");
        }

        public override async ValueTask<bool> TransformResponseAsync(HttpContext httpContext, HttpResponseMessage? proxyResponse, CancellationToken cancellationToken)
        {
            if (proxyResponse is not { StatusCode: HttpStatusCode.OK } || exchange.Method == "HEAD"
                || ReadCommand.Parse(exchange) is not { } command || !await VerifiedRead.IsNeededAsync(peer, cancellationToken))
            {
                return await SendHeadAsync(httpContext, proxyResponse, cancellationToken);
            }

            try
            {
                await SendVerifiedAsync(httpContext, proxyResponse, command, exchange.Aborted);
            }
            catch (Exception error) when (error is IOException or HttpRequestException or OperationCanceledException or ProxyException)
            {
                LogFailure(error);
                exchange.Abort();
            }

            return false;
        }

        public override ValueTask TransformResponseTrailersAsync(HttpContext httpContext, HttpResponseMessage proxyResponse, CancellationToken cancellationToken) =>
            body.EndAsync(proxyResponse.TrailingHeaders, cancellationToken);

        private async ValueTask<bool> SendHeadAsync(HttpContext context, HttpResponseMessage? response, CancellationToken cancellationToken)
        {
            bool copiesBody = await base.TransformResponseAsync(context, response, cancellationToken);
            if (response is not null && HasUnknownLength(response)) await body.StartChunksAsync();
            return copiesBody;
        }

        /// <summary>Reports damage as a Kubo that hashes does: by the status before the first byte, later by a trailer.</summary>
        private async Task SendVerifiedAsync(
            HttpContext context, HttpResponseMessage response, ReadCommand command, CancellationToken cancellationToken)
        {
            Stream output = await response.Content.ReadAsStreamAsync(cancellationToken);
            await using var read = new VerifiedRead(peer, daemon, exchange, command, output);
            try
            {
                await read.BeginAsync(cancellationToken);
            }
            catch (ProxyException error)
            {
                LogFailure(error);
                await SendErrorAsync(context, response, error.Message, cancellationToken);
                return;
            }

            await SendHeadAsync(context, response, cancellationToken);
            try
            {
                await read.CopyToAsync(body, cancellationToken);
            }
            catch (Exception error) when (error is ProxyException or EndOfStreamException && HasUnknownLength(response))
            {
                LogFailure(error);
                string message = error is ProxyException ? error.Message : "the IPFS daemon sent only a part of the file";
                if (!response.TrailingHeaders.NonValidated.Contains(ErrorTrailer))
                    response.TrailingHeaders.TryAddWithoutValidation(ErrorTrailer, message);
            }

            await body.EndAsync(response.TrailingHeaders, cancellationToken);
        }

        /// <summary>Sends an error in place of the output. It keeps Kubo's other headers, which a web page needs for CORS.</summary>
        private async Task SendErrorAsync(
            HttpContext context, HttpResponseMessage response, string message, CancellationToken cancellationToken)
        {
            var document = new ArrayBufferWriter<byte>();
            ProxyResponses.WriteError(document, 500, message);
            response.Headers.Remove("X-Stream-Output");
            response.Headers.Remove("X-Content-Length");
            response.Headers.Remove("Trailer");
            await base.TransformResponseAsync(context, response, cancellationToken);
            context.Response.StatusCode = 500;
            context.Response.ContentType = ProxyResponses.Json;
            context.Response.ContentLength = document.WrittenCount;
            await body.WriteAsync(document.WrittenMemory, cancellationToken);
        }

        private void LogFailure(Exception error)
        {
            if (!exchange.Aborted.IsCancellationRequested)
                GatewayLog.ReadFailed(logger, exchange.LoggedTarget, error.Message);
        }

        private bool HasUnknownLength(HttpResponseMessage response) =>
            response.Content.Headers.ContentLength is null && exchange.Method != "HEAD" && (int)response.StatusCode is >= 200 and not (204 or 304);
    }
}
