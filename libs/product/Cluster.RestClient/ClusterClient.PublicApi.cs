using System.Text;
using System.Text.Json;
using Cluster.Contracts;
using Cluster.Model;
using Google.Protobuf;
using Google.Protobuf.Reflection;

namespace Cluster.RestClient;

// Calls of ipfscluster.api.v1. They use its JSON form, which passes proxies and libp2p like the other routes.
public sealed partial class ClusterClient
{
    /// <summary>Whether a response has come from a Raft peer without a leader, and so may lack recent changes.</summary>
    public bool HasReadWithLag { get; private set; }

    /// <summary>Calls the method of the public API that takes this request.</summary>
    public Task<TResponse> CallAsync<TResponse>(IMessage request, CancellationToken cancellationToken)
        where TResponse : IMessage, new() => ReadAsync(CreateCall(request), ParseMessage<TResponse>, cancellationToken);

    /// <summary>Calls the method of the public API that takes this request and returns a stream.</summary>
    public IAsyncEnumerable<TResponse> CallStreamAsync<TResponse>(IMessage request, CancellationToken cancellationToken)
        where TResponse : IMessage, new() => StreamAsync(CreateCall(request), ParseLine<TResponse>, cancellationToken);

    /// <summary>Reads a file of a pin, or a file or directory as a tar archive.</summary>
    /// <param name="cid">The pin.</param>
    /// <param name="path">The path below it; empty for its root.</param>
    /// <param name="asTar">Whether to read an archive.</param>
    /// <param name="read">Reads the bytes. The stream throws an <see cref="IOException"/> if the response breaks off.</param>
    /// <param name="cancellationToken">Cancels the download.</param>
    /// <param name="offset">The bytes of a file to skip.</param>
    public async Task ReadContentAsync(
        Ipld.Cid cid,
        string path,
        bool asTar,
        Func<Stream, CancellationToken, Task> read,
        CancellationToken cancellationToken,
        long offset = 0)
    {
        ArgumentNullException.ThrowIfNull(read);
        using var limited = WithTimeout(cancellationToken);
        var target = $"/api/v1/content/{cid}?path={Uri.EscapeDataString(path)}{(asTar ? "&tar=true" : "")}"
            + (offset > 0 ? $"&offset={offset}" : "");
        var response = await OpenAsync(new HttpRequest("GET", target), cancellationToken);
        await using var content = new ResponseStream(response);
        if (response.Status != 200)
            throw new ClusterApiException(new ApiError(response.Status, $"expected the content, but the status is {response.Status}"));
        try
        {
            await read(content, limited.Token);
        }
        catch (OperationCanceledException error) when (!cancellationToken.IsCancellationRequested)
        {
            throw new ClusterApiException("context deadline exceeded", error) { Failure = RequestFailure.TimedOut };
        }
    }

    /// <summary>Sends the last request of a push.</summary>
    internal Task<Contracts.Api.V1.ChangeFolderResponse> PushAsync(
        GoQuery parameters, MultipartUpload upload, CancellationToken cancellationToken)
    {
        var request = new HttpRequest("POST", "/add?" + parameters)
        {
            Body = upload.WriteAsync,
            ContentType = upload.ContentType,
            IsBodyRepeatable = true,
        };
        return ReadAsync(request, ParseMessage<Contracts.Api.V1.ChangeFolderResponse>, cancellationToken);
    }

    private static string GetCallPath(IMessage request) => ApiJson.GetCallPath(GetMethod(request));

    private static MethodDescriptor GetMethod(IMessage request) =>
        request.Descriptor.File.Services.SelectMany(service => service.Methods).Single(method => method.InputType == request.Descriptor);

    private static HttpRequest CreateCall(IMessage request)
    {
        var body = Encoding.UTF8.GetBytes(JsonFormatter.Default.Format(request));
        return new HttpRequest("POST", GetCallPath(request))
        {
            Body = (stream, cancellationToken) => stream.WriteAsync(body, cancellationToken).AsTask(),
            ContentType = "application/json",
            IsBodyRepeatable = true,
        };
    }

    private static ApiError ExplainUnknownCall(HttpRequest request, ApiError error, ErrorCause cause) =>
        error.Code == 404 && (cause == ErrorCause.UnknownMethod || OlderPeerErrors.IsUnknownRoute(error.Message))
        && request.Target.StartsWith(ApiJson.PathPrefix, StringComparison.Ordinal)
            ? new ApiError(404, "not found: the version of this peer lacks the command; use --host with an upgraded peer")
            : error;

    private T ParseLine<T>(JsonElement line)
        where T : IMessage, new() => line.ValueKind switch
        {
            JsonValueKind.Object when line.TryGetProperty("result", out var result) => ParseMessage<T>(result),
            JsonValueKind.Object when line.TryGetProperty("error", out var error) => throw ReadStreamError(error),
            _ => throw new FormatException("a line of the response has neither a result nor an error"),
        };

    private static ClusterApiException ReadStreamError(JsonElement json)
    {
        var error = ApiJsonReader.ReadApiError(json);

        // The first detail is the ErrorInfo.
        var named = json is { ValueKind: JsonValueKind.Object } && json.TryGetProperty("details", out var details)
            && details.ValueKind == JsonValueKind.Array && details.GetArrayLength() > 0
            && details[0].ValueKind == JsonValueKind.Object && details[0].TryGetProperty("reason", out var reason)
                ? ErrorCauses.Parse(reason.ToString())
                : ErrorCause.Unspecified;
        return new(error) { Cause = ErrorCauses.Resolve(named.ToName(), error.Message) };
    }

    private T ParseMessage<T>(JsonElement json)
        where T : IMessage, new()
    {
        try
        {
            // A newer peer may send more fields.
            var message = new JsonParser(JsonParser.Settings.Default.WithIgnoreUnknownFields(true)).Parse<T>(json.GetRawText());
            if (message is Contracts.Api.V1.ILaggingRead { MayLag: true })
                HasReadWithLag = true;
            return message;
        }
        catch (IOException error)
        {
            throw new FormatException(error.Message, error);
        }
    }
}
