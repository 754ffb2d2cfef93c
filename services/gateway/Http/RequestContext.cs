using System.Diagnostics.CodeAnalysis;
using System.IO.Pipelines;
using System.Net;
using Cluster.Contracts;
using Cluster.Gateway.Access;
using Cluster.Gateway.Budgets;
using Cluster.Gateway.Transport;
using Cluster.Model;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;

namespace Cluster.Gateway.Http;

/// <summary>A request and its response. The object is reused for further requests of the same connection.</summary>
[SuppressMessage("Design", "CA1001", Justification = "the buffer is memory alone; it goes with the connection")]
public sealed partial class RequestContext(ApiErrors errors)
{
    // Larger buffers are not kept for the next request of the connection.
    private const int MaxRetainedBufferSize = 64 * 1024;

    private PooledBufferWriter buffer = new(1024);
    private IHttpRequestFeature request = null!;
    private IHttpResponseFeature response = null!;
    private IHttpResponseBodyFeature responseBody = null!;
    private IHttpRequestLifetimeFeature lifetime = null!;
    private IFeatureCollection features = null!;
    private GoQuery? query;
    private PipeReader? body;
    private RequestTarget target;

    /// <summary>Headers that are added to every response of a handler (<c>headers</c> in <c>service.json</c>).</summary>
    internal IReadOnlyList<KeyValuePair<string, string>> ExtraHeaders { get; set; } = [];

    /// <summary>The authentication of the server; null if no credentials are needed.</summary>
    internal Authentication? Authentication { get; set; }

    /// <summary>Cancelled when the request must have arrived (<c>read_timeout</c>).</summary>
    internal CancellationToken ReadDeadline { get; set; }

    /// <summary>The errors of the API that the request belongs to.</summary>
    internal ApiErrors Errors { get; set; } = null!;

    /// <summary>The method, as sent.</summary>
    public string Method => request.Method;

    /// <summary>The request target with its query, as sent.</summary>
    public string RawTarget => request.RawTarget;

    /// <summary>The request target for logs, without credentials.</summary>
    internal string LoggedTarget => QuerySecrets.Remove(request.RawTarget);

    /// <summary>The parsed request target.</summary>
    public ref readonly RequestTarget Target => ref target;

    /// <summary>The percent-decoded path.</summary>
    public string Path => target.Path;

    /// <summary>Values of the route's parameters.</summary>
    public RouteParameters Parameters { get; internal set; }

    /// <summary>The authenticated user; null if no credentials are needed.</summary>
    public string? User { get; internal set; }

    /// <summary>The ID of the key that the request was made with; null or empty without one.</summary>
    internal string? KeyId { get; set; }

    /// <summary>The query, which is parsed at the first access.</summary>
    public GoQuery Query => query ??= GoQuery.Parse(target.Query);

    /// <summary>Headers of the request.</summary>
    public IHeaderDictionary RequestHeaders => request.Headers;

    /// <summary>Headers of the response.</summary>
    public IHeaderDictionary ResponseHeaders => response.Headers;

    /// <summary>The protocol: "HTTP/2", "HTTP/1.1" or "HTTP/1.0".</summary>
    public string Protocol => request.Protocol;

    /// <summary>The body of the request, as a stream.</summary>
    public PipeReader Body => body ??= CreateBody();

    /// <summary>Whether the handler has begun to read the body.</summary>
    internal bool HasOpenedBody => body is not null;

    /// <summary>Cancelled when the client disconnects.</summary>
    public CancellationToken Aborted => lifetime.RequestAborted;

    /// <summary>Whether the head of the response has been sent.</summary>
    public bool HasStarted => response.HasStarted;

    /// <summary>The status of the response.</summary>
    public int Status => response.StatusCode;

    /// <summary>The text of the error response; null if there is none.</summary>
    public string? Error { get; private set; }

    /// <summary>Number of bytes of the response body that have been sent.</summary>
    public long BytesWritten { get; private set; }

    /// <summary>The client's IP address; null over a Unix socket and over libp2p.</summary>
    public IPAddress? RemoteAddress => features.Get<IHttpConnectionFeature>()?.RemoteIpAddress;

    /// <summary>The client's IP address, or its peer ID over libp2p, for the access log.</summary>
    public string? RemoteHost => features.Get<RemotePeerFeature>()?.PeerId ?? RemoteAddress?.ToString();

    /// <summary>The request's features, for code that needs an <see cref="HttpContext"/>.</summary>
    internal IFeatureCollection Features => features;

    /// <summary>The output of the response body.</summary>
    internal PipeWriter Output => _output ??= new BudgetedOutput(responseBody.Writer, Lease);

    /// <summary>Buffer for one response.</summary>
    internal PooledBufferWriter Scratch
    {
        get
        {
            buffer.Truncate();
            return buffer;
        }
    }

    internal void Begin(IFeatureCollection of)
    {
        features = of;
        Errors = errors;
        request = of.GetRequiredFeature<IHttpRequestFeature>();
        response = of.GetRequiredFeature<IHttpResponseFeature>();
        responseBody = of.GetRequiredFeature<IHttpResponseBodyFeature>();
        lifetime = of.GetRequiredFeature<IHttpRequestLifetimeFeature>();
        query = null;
        body = null;
        target = default;
        Parameters = default;
        User = null;
        KeyId = null;
        Error = null;
        Cause = ErrorCause.Unspecified;
        BytesWritten = 0;
    }

    internal bool TryReadTarget() => RequestTarget.TryParse(request.RawTarget, out target);

    /// <summary>Aborts the connection.</summary>
    public void Abort() => lifetime.Abort();

    /// <summary>Closes the connection after this response. With HTTP/2 it stays, because its requests do not affect each other.</summary>
    public void CloseConnection()
    {
        if (Protocol != "HTTP/2") response.Headers.Connection = "close";
    }

    /// <summary>Sends a response without a body.</summary>
    /// <param name="status">The status, e.g. 204.</param>
    /// <param name="json">Whether to set the content type and the extra headers anyway, as handlers of v1.1.6 do.</param>
    public void SendEmpty(int status, bool json)
    {
        response.StatusCode = status;
        if (json) SetJsonHeaders();
        SuggestRetry();
        CloseIfBodyIsWithheld();
        if (status is not (204 or 304)) response.Headers.ContentLength = 0;
    }

    /// <summary>Sends a text.</summary>
    public ValueTask AnswerTextAsync(int status, string contentType, string text)
    {
        response.StatusCode = status;
        response.Headers.ContentType = contentType;
        PooledBufferWriter bytes = Scratch;
        bytes.Append(System.Text.Encoding.UTF8.GetBytes(text));
        return SendAsync(bytes);
    }

    /// <summary>Sends the JSON document in a buffer, followed by a line end.</summary>
    public ValueTask AnswerJsonAsync(int status, PooledBufferWriter document)
    {
        ArgumentNullException.ThrowIfNull(document);
        response.StatusCode = status;
        SetJsonHeaders();
        document.Append((byte)'\n');
        return SendAsync(document);
    }

    /// <summary>Sends a document unchanged.</summary>
    public ValueTask SendAsync(int status, string contentType, PooledBufferWriter document)
    {
        ArgumentNullException.ThrowIfNull(document);
        response.StatusCode = status;
        response.Headers.ContentType = contentType;
        return SendAsync(document);
    }

    /// <summary>Sends an error object, and its cause to clients that can read it.</summary>
    public ValueTask SendErrorAsync(int status, ErrorCause cause, string message)
    {
        SetCause(cause);
        return SendErrorAsync(status, message);
    }

    /// <summary>Sends an error object.</summary>
    public ValueTask SendErrorAsync(int status, string message)
    {
        Error = message;
        if (Errors.TrySendAsHeaders(this, status, message)) return ValueTask.CompletedTask;
        PooledBufferWriter bytes = Scratch;
        Errors.Write(bytes, status, message, Cause);
        return AnswerJsonAsync(Errors.ChooseStatus(this, status), bytes);
    }

    /// <summary>Creates the body of a streamed response with trailers. Nothing is sent before <see cref="StartStream"/>.</summary>
    public ChunkedResponseBody PrepareStream() => new(this);

    /// <summary>Sets the head of a streamed response. It is sent with the first flush.</summary>
    public void StartStream()
    {
        response.StatusCode = 200;
        SetJsonHeaders();
        FrameStream();
    }

    /// <summary>Sets only the header that announces the encoding of a streamed body.</summary>
    internal void FrameStream()
    {
        if (Protocol == "HTTP/1.0") CloseConnection();
        else response.Headers.TransferEncoding = "chunked";
    }

    /// <summary>Sends the head of the response before its body. If the client waits for <c>100 Continue</c>, that is sent first, because it cannot be
    /// sent later.</summary>
    public async ValueTask SendHeadAsync()
    {
        if (RequestHeaders.Expect.Count > 0)
        {
            ReadResult read = await Body.ReadAsync(Aborted);
            Body.AdvanceTo(read.Buffer.Start);
        }

        await responseBody.StartAsync(Aborted);
    }

    /// <summary>Counts bytes of a streamed response.</summary>
    internal void Count(long bytes) => BytesWritten += bytes;

    /// <summary>Sets the headers that all responses of handlers have.</summary>
    public void SetJsonHeaders()
    {
        response.Headers.ContentType = "application/json";
        foreach ((string name, string value) in ExtraHeaders) response.Headers.Append(name, value);
    }

    private PipeReader CreateBody()
    {
        PipeReader reader = new BudgetedBody(features.Get<IRequestBodyPipeFeature>()?.Reader ?? PipeReader.Create(request.Body), Lease);
        return ReadDeadline.CanBeCanceled ? new TimedRequestBody(reader, CloseAfterTimeout, ReadDeadline) : reader;
    }

    /// <summary>The rest of the request would be taken for the next one.</summary>
    private void CloseAfterTimeout()
    {
        if (!HasStarted) CloseConnection();
    }

    /// <summary>A client that gets no <c>100 Continue</c> may skip its body. Its next request would be taken for that body.</summary>
    private void CloseIfBodyIsWithheld()
    {
        if (body is null && RequestHeaders.Expect.Count > 0 && RequestHeaders.ContentLength != 0) CloseConnection();
    }

    /// <summary>Tells the client of a busy peer when to come back, unless the handler has done so.</summary>
    private void SuggestRetry()
    {
        if (Status is 423 or 429 or 503 && response.Headers.RetryAfter.Count == 0) response.Headers.RetryAfter = "5";
    }

    private async ValueTask SendAsync(PooledBufferWriter bytes)
    {
        SuggestRetry();
        CloseIfBodyIsWithheld();
        bool isLarge = bytes.Length > BudgetLease.FreeBytes;
        // A write has taken effect, and must not be reported as rejected.
        if (isLarge && Method == "GET" && !Lease.HasSlot) Lease.ReserveResponse(bytes.Length);
        // The handler may have failed after preparing a streamed response.
        response.Headers.Remove("Transfer-Encoding");
        response.Headers.ContentLength = bytes.Length;
        if (Method == "HEAD") return;
        BytesWritten += bytes.Length;
        if (isLarge) await SendPiecesAsync(bytes.WrittenMemory);
        else await responseBody.Writer.WriteAsync(bytes.WrittenMemory, Aborted);
    }
}
