using System.Globalization;
using System.Net;
using System.Text;
using System.Text.Json;
using Cluster.Testing.LocalIpfs;

namespace Cluster.EndToEnd.Tests.Deltas;

/// <summary>A response of the tus protocol.</summary>
internal sealed record TusResponse(int Status, Dictionary<string, string> Headers, string Body)
{
    public long Offset => long.Parse(this["Upload-Offset"], CultureInfo.InvariantCulture);

    public string this[string header] =>
        Headers.GetValueOrDefault(header) ?? throw new KeyNotFoundException($"no {header}: {Status} {Body}");
}

/// <summary>The report of <c>upload.mjs</c>.</summary>
internal sealed record TusRun(string Cid, int Cuts, long Sent, long[] Offsets);

/// <summary>Sends single requests of the tus protocol to a port, and runs <c>tus-js-client</c> against it.</summary>
internal sealed class TusCalls(int port, string key = "") : IDisposable
{
    public static readonly string ClientFolder = Path.Combine(PublishedPrograms.Repository, "tests", "support", "tus-client");

    private readonly HttpClient _http = new() { BaseAddress = new($"http://127.0.0.1:{port}"), Timeout = TimeSpan.FromMinutes(5) };

    public static string Encode(string key, string value) => $"{key} {Convert.ToBase64String(Encoding.UTF8.GetBytes(value))}";

    public Task<TusResponse> CreateAsync(long length, string metadata = "", string endpoint = "/api/v1/tus") =>
        SendAsync("POST", endpoint, null, ("Upload-Length", $"{length}"), ("Upload-Metadata", metadata));

    public Task<TusResponse> PatchAsync(string url, long offset, byte[] bytes) => PatchAsync(url, offset, new ByteArrayContent(bytes));

    public Task<TusResponse> PatchAsync(string url, long offset, HttpContent body)
    {
        body.Headers.ContentType = new("application/offset+octet-stream");
        return SendAsync("PATCH", url, body, ("Upload-Offset", $"{offset}"));
    }

    public async Task<TusResponse> SendAsync(string method, string url, HttpContent? body = null, params (string, string)[] headers)
    {
        using var request = new HttpRequestMessage(new(method), url) { Content = body };
        (string Name, string Value)[] all =
            [.. headers, ("Tus-Resumable", "1.0.0"), ("Authorization", key.Length > 0 ? $"Bearer {key}" : "")];
        foreach (var (name, value) in all.DistinctBy(header => header.Name).Where(header => header.Value.Length > 0))
            request.Headers.TryAddWithoutValidation(name, value);
        using var response = await _http.SendAsync(request);
        var received = response.Headers.NonValidated
            .ToDictionary(each => each.Key, each => $"{each.Value}", StringComparer.OrdinalIgnoreCase);
        if (response.Headers.Location is { } location)
            received["Location"] = new Uri(request.RequestUri!, location).PathAndQuery;
        return new((int)response.StatusCode, received, await response.Content.ReadAsStringAsync());
    }

    /// <summary>Uploads a file with <c>upload.mjs</c>. The action runs while its link holds the upload.</summary>
    public async Task<TusRun> RunClientAsync(string endpoint, string file, object options, Func<Task>? whileHeld = null)
    {
        await NpmInstaller.EnsureAsync(ClientFolder);
        var settings = JsonSerializer.SerializeToNode(options)!;
        if (key.Length > 0)
            settings["headers"] = JsonSerializer.SerializeToNode(new { Authorization = $"Bearer {key}" });
        var lines = new System.Collections.Concurrent.ConcurrentQueue<string>();
        var held = new TaskCompletionSource();
        string[] arguments = ["upload.mjs", $"http://127.0.0.1:{port}{endpoint}", file, settings.ToJsonString()];
        using var client = PublishedPrograms.Start("node", arguments, Take, Take, ClientFolder);
        var exited = client.WaitForExitAsync().WaitAsync(TimeSpan.FromMinutes(10));
        if (whileHeld is not null && await Task.WhenAny(held.Task, exited) == held.Task)
            await whileHeld();
        await exited;
        Assert.True(client.ExitCode == 0 && held.Task.IsCompleted == whileHeld is not null, string.Join('\n', lines));
        return JsonSerializer.Deserialize<TusRun>(lines.Single(line => line.StartsWith('{')), JsonSerializerOptions.Web)!;

        void Take(string line)
        {
            lines.Enqueue(line);
            if (line == "holding")
                held.SetResult();
        }
    }

    public void Dispose() => _http.Dispose();

    /// <summary>A body that sends some bytes and then stays open, like that of a connection which has died unnoticed.</summary>
    public sealed class StalledBody(byte[] bytes, Task end) : HttpContent
    {
        public TaskCompletionSource Sent { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);

        protected override async Task SerializeToStreamAsync(Stream stream, TransportContext? context)
        {
            await stream.WriteAsync(bytes);
            await stream.FlushAsync();
            Sent.SetResult();
            await end;
        }

        protected override bool TryComputeLength(out long length)
        {
            length = 0;
            return false;
        }
    }
}
