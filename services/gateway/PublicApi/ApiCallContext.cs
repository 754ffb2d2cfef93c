using Cluster.Gateway.Http;
using Grpc.Core;

namespace Cluster.Gateway.PublicApi;

/// <summary>The context of a call, the same for gRPC and JSON.</summary>
internal sealed class ApiCallContext(RequestContext request, ApiMethod method, DateTime deadline, Func<Metadata, Task> startResponseAsync)
    : ServerCallContext
{
    public RequestContext Request => request;

    public required CancellationToken Cancellation { get; set; }

    protected override string MethodCore => method.Path;

    protected override string HostCore => request.RequestHeaders.Host.ToString();

    protected override string PeerCore => request.RemoteHost ?? "";

    protected override DateTime DeadlineCore => deadline;

    protected override CancellationToken CancellationTokenCore => Cancellation;

    protected override Status StatusCore { get; set; }

    protected override WriteOptions? WriteOptionsCore { get; set; }

    protected override Metadata RequestHeadersCore => throw new NotSupportedException("read the headers of GetRequest()");

    protected override Metadata ResponseTrailersCore => throw new NotSupportedException("browsers cannot read trailers");

    protected override AuthContext AuthContextCore => throw new NotSupportedException("read the user of GetRequest()");

    protected override ContextPropagationToken CreatePropagationTokenCore(ContextPropagationOptions? options) =>
        throw new NotSupportedException("pass the cancellation token");

    protected override Task WriteResponseHeadersAsyncCore(Metadata responseHeaders) => startResponseAsync(responseHeaders);
}

internal static class ApiCallContextExtensions
{
    /// <summary>Returns the HTTP request of a call of the public API.</summary>
    public static RequestContext GetRequest(this ServerCallContext context) => ((ApiCallContext)context).Request;
}
