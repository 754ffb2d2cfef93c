using System.Globalization;
using System.Net;
using System.Net.Http.Headers;
using System.Net.Sockets;
using System.Text;
using System.Text.Json;
using Cluster.Model;
using Cluster.Model.Configuration;
using Cluster.Outgoing;

namespace Cluster.Hosting.Configuration;

/// <summary>
/// Fetches the configuration from the URL of <c>source</c> in <c>service.json</c>. The last one is cached in the configuration folder and used while the
/// URL is unavailable. (v1.1.6 does not start then.)
/// </summary>
internal sealed class ConfigurationSource(string folder, string url)
{
    private const string CacheName = "fetched-service.json";

    /// <summary>Maximum size; a configuration has about 10 KiB.</summary>
    private const int MaxBytes = 16 << 20;

    private static readonly TimeSpan FetchTimeout = TimeSpan.FromSeconds(60);

    private readonly string _cachePath = Path.Combine(folder, CacheName);

    /// <summary>Fetches the configuration.</summary>
    /// <exception cref="ConfigurationSourceException">The URL is unavailable or invalid.</exception>
    public async Task<string> FetchAsync(Action<string> warn, CancellationToken cancellationToken)
    {
        using var handler = OutgoingHttp.CreateHandler(warn);
        handler.ConnectCallback = ConnectAsync;
        using var client = new HttpClient(handler) { Timeout = FetchTimeout, MaxResponseContentBufferSize = MaxBytes };
        client.DefaultRequestHeaders.UserAgent.Add(new ProductInfoHeaderValue("ipfs-cluster", "1.1.6"));
        try
        {
            using var response = await client.GetAsync(ToUri(), cancellationToken);
            // The reader follows a byte order mark, which editors on Windows write.
            using var reader = new StreamReader(await response.Content.ReadAsStreamAsync(cancellationToken));
            var body = await reader.ReadToEndAsync(cancellationToken);
            if ((int)response.StatusCode < 300)
                return body;
            // IPFS gateways return 504 if they do not find the content.
            throw new ConfigurationSourceException(url, $"unsuccessful request ({(int)response.StatusCode}): {body}", $"it answered with status {(int)response.StatusCode}")
            {
                IsTemporary = response.StatusCode is >= HttpStatusCode.InternalServerError or HttpStatusCode.TooManyRequests or HttpStatusCode.RequestTimeout,
            };
        }
        catch (Exception error) when (error is HttpRequestException or UriFormatException
            || (error is TaskCanceledException && !cancellationToken.IsCancellationRequested))
        {
            throw new ConfigurationSourceException(url, "could not fetch configuration from source: " + url, Describe(error), error)
            {
                IsTemporary = error is not (UriFormatException or HttpRequestException { HttpRequestError: HttpRequestError.ConfigurationLimitExceeded }),
            };
        }
    }

    /// <summary>Caches a valid configuration.</summary>
    /// <exception cref="IOException">The file cannot be written.</exception>
    /// <exception cref="UnauthorizedAccessException">The file cannot be written.</exception>
    public void Cache(string text, string? inherited, DateTimeOffset now)
    {
        using var copy = new MemoryStream();
        using (var writer = new Utf8JsonWriter(copy, new JsonWriterOptions { Indented = true }))
        {
            writer.WriteStartObject();
            writer.WriteString("source", url);
            writer.WriteString("fetched_at", now.UtcDateTime.ToString("O", CultureInfo.InvariantCulture));
            writer.WriteString("inherited", inherited);
            writer.WritePropertyName("configuration");
            // Go's JSON, which the loader accepts, is less strict than that of the writer.
            writer.WriteRawValue(text, skipInputValidation: true);
            writer.WriteEndObject();
        }

        ConfigurationFolder.WriteSecret(_cachePath, Encoding.UTF8.GetString(copy.ToArray()) + "\n");
    }

    /// <summary>Reads the cached configuration and the time at which it was fetched; null if there is none from this URL.</summary>
    /// <remarks>A file without the key <c>inherited</c> is from a release that took any path, so its own text is inherited.</remarks>
    public async Task<(string Text, DateTimeOffset FetchedAt, string? Inherited)?> ReadCachedAsync(CancellationToken cancellationToken)
    {
        try
        {
            using var copy = GoJsonSyntax.Parse(await File.ReadAllBytesAsync(_cachePath, cancellationToken));
            var root = copy.RootElement;
            var text = root.GetProperty("configuration").GetRawText();
            var inherited = root.TryGetProperty("inherited", out var stored) ? stored.GetString() : text;
            return root.GetProperty("source").GetString() == url
                ? (text, root.GetProperty("fetched_at").GetDateTimeOffset(), inherited)
                : null;
        }
        catch (Exception error) when (error is IOException or UnauthorizedAccessException or FormatException or KeyNotFoundException or InvalidOperationException)
        {
            // Missing or damaged.
            return null;
        }
    }

    private static bool IsBelowLocalhost(string host) => host.EndsWith(".localhost", StringComparison.OrdinalIgnoreCase);

    /// <summary>Takes <c>*.localhost</c> for loopback (RFC 6761), which many resolvers do not. Kubo's gateway redirects there.</summary>
    private static async ValueTask<Stream> ConnectAsync(SocketsHttpConnectionContext context, CancellationToken cancellationToken)
    {
        var target = context.DnsEndPoint;
        var socket = new Socket(SocketType.Stream, ProtocolType.Tcp);
        try
        {
            await socket.ConnectAsync(IsBelowLocalhost(target.Host) ? "localhost" : target.Host, target.Port, cancellationToken);
            return new NetworkStream(socket, ownsSocket: true);
        }
        catch
        {
            socket.Dispose();
            throw;
        }
    }

    /// <summary>The scheme is optional, because <c>ipfs-cluster-follow init</c> writes gateway addresses without one.</summary>
    private Uri ToUri()
    {
        var uri = new Uri(url.Contains("://", StringComparison.Ordinal) ? url : "http://" + url);
        return uri.Scheme == Uri.UriSchemeHttp || uri.Scheme == Uri.UriSchemeHttps
            ? uri
            : throw new UriFormatException("only http and https URLs can be fetched");
    }

    private static string Describe(Exception error) => error switch
    {
        TaskCanceledException => $"no complete answer within {FetchTimeout.TotalSeconds} seconds",
        HttpRequestException { HttpRequestError: HttpRequestError.ConfigurationLimitExceeded } => $"the answer has more than {MaxBytes >> 20} MiB",
        HttpRequestException { InnerException: { } inner } => inner.Message,
        _ => error.Message,
    };
}
