using System.Collections.Concurrent;
using System.Net.Sockets;
using System.Text;
using System.Text.Json.Nodes;

namespace Cluster.EndToEnd.Tests;

/// <summary>
/// Posts distinct pins over several connections until it is stopped, and records the acknowledged ones. Lost connections and temporary errors, which a killed
/// process causes, are retried, as clients do.
/// </summary>
internal sealed class PinPoster(PeerProcess peer, int family, int connections, int limit)
{
    private int next = -1;

    public ConcurrentBag<string> Acknowledged { get; } = [];

    /// <summary>Receives the acknowledged files by their CID. If it is set, every other pin is made by uploading a small file.</summary>
    public ConcurrentDictionary<string, byte[]>? Uploads { get; init; }

    public ConcurrentBag<string> Refusals { get; } = [];

    /// <summary>Released for every acknowledged pin, so that a test can wait for some before it kills.</summary>
    public SemaphoreSlim Progress { get; } = new(0);

    public Task RunAsync(CancellationToken stop) => Task.WhenAll(Enumerable.Range(0, connections).Select(_ => PostAsync(stop)));

    /// <summary>Waits until this many more pins have been acknowledged.</summary>
    public async Task WaitForAsync(int acknowledged, TimeSpan limit)
    {
        using var deadline = new CancellationTokenSource(limit);
        for (var i = 0; i < acknowledged; i++) await Progress.WaitAsync(deadline.Token);
    }

    private async Task PostAsync(CancellationToken stop)
    {
        using var client = peer.NewClient();
        for (int number; !stop.IsCancellationRequested && (number = Interlocked.Increment(ref next)) < limit;)
        {
            while (!stop.IsCancellationRequested && !await TryPostAsync(client, number, stop)) await PauseAsync(stop);
        }
    }

    private async Task<bool> TryPostAsync(HttpClient client, int number, CancellationToken stop)
    {
        var cid = InlineCids.Create(family, number);
        var file = Uploads is not null && number % 2 == 1 ? Encoding.ASCII.GetBytes(cid.PadRight(4096)) : null;
        try
        {
            using var body = file is null ? null : new MultipartFormDataContent { { new ByteArrayContent(file), "file", "file" } };
            var path = file is null ? $"pins/{cid}" : "add?stream-channels=false";
            using var answer = await client.PostAsync(new Uri(path, UriKind.Relative), body, stop);
            if (answer.IsSuccessStatusCode)
            {
                if (file is not null)
                {
                    cid = JsonNode.Parse(await answer.Content.ReadAsStringAsync(CancellationToken.None))![0]!["cid"]!.GetValue<string>();
                    Uploads![cid] = file;
                }

                Acknowledged.Add(cid);
                Progress.Release();
                return true;
            }

            Refusals.Add(await answer.Content.ReadAsStringAsync(stop));
        }
        catch (Exception broken) when (broken is HttpRequestException or SocketException)
        {
            // HttpClient's pool throws a bare SocketException if a connection is closed immediately after it was made.
            Refusals.Add(broken.Message);
        }
        catch (OperationCanceledException) when (stop.IsCancellationRequested)
        {
            // The test has seen enough.
        }
        catch (TaskCanceledException silent) when (silent.InnerException is TimeoutException)
        {
            Refusals.Add(silent.Message);
        }

        return false;
    }

    private static async Task PauseAsync(CancellationToken stop)
    {
        try
        {
            await Task.Delay(TimeSpan.FromMilliseconds(50), stop);
        }
        catch (OperationCanceledException)
        {
            // Cancelled; the caller checks the token.
        }
    }
}
