using System.Globalization;
using System.Text;

namespace Cluster.RestClient;

/// <summary>
/// Sends one HTTP/1.1 request on one connection. The response is read while the request body is being sent, because the API responds during an
/// upload and a client that did not read would block it. <see cref="SocketsHttpHandler"/> cannot replace this class: over HTTP/1.1 it
/// returns a response only after it has sent the whole body.
/// </summary>
internal static class HttpSender
{
    private const int MaxRedirects = 10;

    /// <summary>Sends a request and follows redirects.</summary>
    /// <param name="endpoint">The endpoint.</param>
    /// <param name="request">The request.</param>
    /// <param name="isDownload">Whether the request is for a public file, which follows a redirect to any web server.</param>
    /// <param name="cancel">Cancels the request.</param>
    /// <exception cref="IOException">There was no response; the message has Go's wording.</exception>
    public static async Task<HttpResponse> SendAsync(RestEndpoint endpoint, HttpRequest request, bool isDownload, CancellationToken cancel)
    {
        var target = endpoint.BasePath + request.Target;
        for (var redirects = 0; ; redirects++)
        {
            var response = await SendOnceAsync(endpoint, request with { Target = target }, cancel);
            if (response.Status is not (301 or 302 or 303 or 307 or 308) || response.Header("Location") is not { Length: > 0 } location)
                return response;
            await response.DisposeAsync();
            if (!Uri.TryCreate($"{endpoint.Scheme}://{endpoint.Authority}{target}", UriKind.Absolute, out var from)
                || !Uri.TryCreate(from, location, out var to))
            {
                throw new IOException($"failed to parse Location header \"{location}\"");
            }

            var leaves = (from.Scheme, from.Authority) != (to.Scheme, to.Authority);
            var obstacle = redirects == MaxRedirects ? $"the client has stopped after {MaxRedirects} redirects"
                : leaves && (endpoint.Options is null || to.Scheme is not ("http" or "https")) ? "it needs another kind of connection"
                : isDownload ? null
                : RedirectPolicy.FindObstacle(request, response.Status, from, to);
            if (obstacle is not null)
            {
                var text = $"the redirect to {RedirectPolicy.Describe(request, to)} was not followed, because {obstacle}";
                throw new ConnectException(text) { Failure = RequestFailure.Redirected };
            }

            // The body must not be read by two requests at once.
            if (response.Sending is { } sending)
                await sending.End.WaitAsync(cancel);
            (endpoint, target) = (leaves ? EndpointResolver.FromUrl(to, endpoint.Options!) : endpoint, to.PathAndQuery);
        }
    }

    private static async Task<HttpResponse> SendOnceAsync(RestEndpoint endpoint, HttpRequest request, CancellationToken cancel)
    {
        var connection = await endpoint.Dial(cancel);
        var sending = new CancellationTokenSource();
        try
        {
            await connection.WriteAsync(Encoding.UTF8.GetBytes(Head(endpoint, request)), cancel);
            await connection.FlushAsync(cancel);
            var body = request.Body is null ? Task.CompletedTask : SendBodyAsync(connection, request.Body, sending.Token);
            var reader = new LineReader(connection);
            var answer = ReadHeadAsync(reader, connection, cancel);
            if (await Task.WhenAny(body, answer) == body)
                await body; // a failed body is the better explanation, unless there is a response already
            var response = await answer;
            if (!body.IsCompletedSuccessfully)
                response.Sending = new PendingRequestBody(sending, WatchAsync(body, response.Body, connection));
            return response;
        }
        catch
        {
            await sending.CancelAsync();
            await connection.DisposeAsync();
            throw;
        }
    }

    /// <summary>Fails the response if the request body fails: otherwise both sides would wait for each other.</summary>
    private static async Task WatchAsync(Task body, ResponseBody answer, Stream connection)
    {
        try
        {
            await body;
        }
        catch (Exception e)
        {
            answer.Fail(e);
            await connection.DisposeAsync();
        }
    }

    private static string Head(RestEndpoint endpoint, HttpRequest request)
    {
        var head = new StringBuilder();
        var target = endpoint.NeedsAbsoluteTarget ? $"{endpoint.Scheme}://{endpoint.Authority}{request.Target}" : request.Target;
        head.Append(request.Method).Append(' ').Append(Escaped(target)).Append(" HTTP/1.1\r\nHost: ").Append(endpoint.Authority);
        head.Append("\r\nUser-Agent: ipfs-cluster-ctl/1.1.6\r\n");
        // A proxy that drops trailers removes the first header only. The peer then reports errors in another way.
        head.Append("TE: trailers\r\nX-Expects-Trailers: 1\r\n");
        head.Append(Contracts.ErrorCauses.RequestHeader).Append(": 1\r\n");
        if (endpoint.ProxyAuthorization is not null)
            head.Append("Proxy-Authorization: ").Append(endpoint.ProxyAuthorization).Append("\r\n");
        foreach (var (name, value) in request.Headers)
            head.Append(name).Append(": ").Append(value).Append("\r\n");
        if (request.Body is not null)
            head.Append("Content-Type: ").Append(request.ContentType).Append("\r\nTransfer-Encoding: chunked\r\n");
        else if (request.Method == "POST")
            head.Append("Content-Length: 0\r\n");
        return head.Append("Connection: close\r\n\r\n").ToString();
    }

    // Paths go out as the user gave them, but for what would break the request line.
    private static string Escaped(string target)
    {
        if (!target.Any(c => c <= ' ' || c >= 0x7f))
            return target;
        var escaped = new StringBuilder();
        foreach (var octet in Encoding.UTF8.GetBytes(target))
        {
            if (octet is > (byte)' ' and < 0x7f)
                escaped.Append((char)octet);
            else
                escaped.Append('%').Append(octet.ToString("X2", CultureInfo.InvariantCulture));
        }

        return escaped.ToString();
    }

    private static async Task SendBodyAsync(Stream connection, Func<Stream, CancellationToken, Task> body, CancellationToken cancel)
    {
        var writer = new ChunkedRequestStream(connection);
        try
        {
            await body(writer, cancel);
            await writer.CompleteAsync(cancel);
        }
        catch (IOException) when (writer.IsBroken)
        {
            // The peer closed its side during the upload: its response, which is read concurrently, contains the reason.
            await Task.Yield();
        }
    }

    private static async Task<HttpResponse> ReadHeadAsync(LineReader reader, Stream connection, CancellationToken cancel)
    {
        while (true)
        {
            var parts = (await reader.ReadLineAsync(cancel)).Split(' ', 3);
            if (parts.Length < 2 || !parts[0].StartsWith("HTTP/1.", StringComparison.Ordinal)
                || !int.TryParse(parts[1], NumberStyles.None, CultureInfo.InvariantCulture, out var status))
            {
                throw new IOException($"malformed HTTP response \"{string.Join(' ', parts)}\"");
            }

            var headers = await reader.ReadFieldsAsync(cancel);
            if (status is >= 100 and < 200)
                continue; // 100 Continue
            return new HttpResponse(status, headers, BodyOf(reader, status, headers), connection);
        }
    }

    private static ResponseBody BodyOf(LineReader reader, int status, List<(string Name, string Value)> headers)
    {
        if (status is 204 or 304)
            return new ResponseBody(reader, chunked: false, length: 0);
        var chunked = headers.Exists(h => h.Name.Equals("Transfer-Encoding", StringComparison.OrdinalIgnoreCase)
            && h.Value.EndsWith("chunked", StringComparison.OrdinalIgnoreCase));
        var length = headers.Find(h => h.Name.Equals("Content-Length", StringComparison.OrdinalIgnoreCase)).Value;
        return new ResponseBody(
            reader, chunked, !chunked && long.TryParse(length, NumberStyles.None, CultureInfo.InvariantCulture, out var number) ? number : null);
    }
}
