using System.Diagnostics;
using System.Globalization;
using System.Net;
using System.Net.Http.Headers;
using System.Text;

namespace Cluster.LoadTest;

/// <summary>Adds files to an IPFS daemon and through a peer in turn, and compares the times.</summary>
internal static class AddComparison
{
    /// <param name="peer">REST endpoint of the peer.</param>
    /// <param name="daemon">RPC API of its IPFS daemon.</param>
    /// <param name="query">Query of <c>POST /add</c>.</param>
    /// <param name="size">Size of a file in MiB.</param>
    /// <param name="rounds">Number of files for each of the two.</param>
    /// <param name="folder">Configuration folder of the peers whose processor time is measured, or a folder above; may be null.</param>
    /// <param name="cancellationToken">Cancels the uploads.</param>
    public static async Task<bool> RunAsync(Uri peer, Uri daemon, string query, int size, int rounds, string? folder, CancellationToken cancellationToken)
    {
        using var client = new HttpClient(new SocketsHttpHandler { UseProxy = false }) { Timeout = TimeSpan.FromMinutes(30) };
        var content = new byte[size * 1024L * 1024];
        Random.Shared.NextBytes(content);
        var ratios = new List<double>();
        var (own, through, processor) = (new List<double>(), new List<double>(), new List<double>());
        // The first round is not counted: connections, code and files are still cold.
        for (var round = 0; round <= rounds; round++)
        {
            var direct = await UploadAsync(client, new Uri(daemon, "/api/v0/add?progress=false"), content, cancellationToken);
            var before = ProcessorTime(folder);
            var added = await UploadAsync(client, new Uri(peer, "/add?" + query), content, cancellationToken);
            var used = (ProcessorTime(folder) - before).TotalMilliseconds / size;
            if (direct is not { } daemonTime || added is not { } peerTime)
                return false;
            Console.WriteLine(string.Create(CultureInfo.InvariantCulture,
                $"{(round == 0 ? "warm-up" : $"round {round}"),-8} IPFS daemon {daemonTime:N2} s   peer {peerTime:N2} s   {peerTime / daemonTime:N2} times{(folder is null ? "" : $"   {used:N2} ms of processor time a MiB")}"));
            if (round == 0)
                continue;
            own.Add(daemonTime);
            through.Add(peerTime);
            ratios.Add(peerTime / daemonTime);
            processor.Add(used);
        }

        Console.WriteLine(string.Create(CultureInfo.InvariantCulture,
            $"median   IPFS daemon {Median(own):N2} s   peer {Median(through):N2} s   {Median(ratios):N2} times{(folder is null ? "" : $"   {Median(processor):N2} ms of processor time a MiB")}"));
        return true;
    }

    public static double Median(List<double> values) => values.Order().ElementAt(values.Count / 2);

    public static async Task<double?> UploadAsync(HttpClient client, Uri url, byte[] content, CancellationToken cancellationToken)
    {
        // Each block of each upload is new, so that nothing is stored already.
        for (var at = 0; at < content.Length; at += 64 * 1024)
            BitConverter.TryWriteBytes(content.AsSpan(at), Random.Shared.NextInt64());
        using var request = new HttpRequestMessage(HttpMethod.Post, url) { Content = new FileUpload(content) };
        var begin = Stopwatch.GetTimestamp();
        using var answer = await client.SendAsync(request, HttpCompletionOption.ResponseHeadersRead, cancellationToken);
        var text = await answer.Content.ReadAsStringAsync(cancellationToken);
        var elapsed = Stopwatch.GetElapsedTime(begin).TotalSeconds;
        if (answer.StatusCode == HttpStatusCode.OK && !answer.TrailingHeaders.Contains("X-Stream-Error"))
            return elapsed;
        Console.Error.WriteLine($"{url}: {(int)answer.StatusCode} {text} {answer.TrailingHeaders}");
        return null;
    }

    /// <summary>Processor time of the services that run for a configuration folder, or for folders below it.</summary>
    private static TimeSpan ProcessorTime(string? folder)
    {
        var sum = TimeSpan.Zero;
        if (folder is null)
            return sum;
        var setting = Encoding.UTF8.GetBytes($"\0IPFS_CLUSTER_PATH={Path.GetFullPath(folder)}");
        foreach (var process in Process.GetProcesses())
        {
            using (process)
            {
                try
                {
                    if (process.ProcessName.StartsWith("cluster-", StringComparison.Ordinal) &&
                        File.ReadAllBytes($"/proc/{process.Id}/environ").AsSpan().IndexOf(setting) >= 0)
                        sum += process.TotalProcessorTime;
                }
                catch (Exception error) when (error is IOException or UnauthorizedAccessException or InvalidOperationException)
                {
                    // It has just ended, or belongs to another user.
                }
            }
        }

        return sum;
    }

    /// <summary>A form with one file that is in memory.</summary>
    private sealed class FileUpload : HttpContent
    {
        private const int PieceSize = 1024 * 1024;
        private static readonly byte[] Head = "--file\r\nContent-Disposition: form-data; name=\"file\"; filename=\"file.bin\"\r\nContent-Type: application/octet-stream\r\n\r\n"u8.ToArray();
        private static readonly byte[] Tail = "\r\n--file--\r\n"u8.ToArray();
        private readonly byte[] _content;

        public FileUpload(byte[] content)
        {
            _content = content;
            Headers.ContentType = MediaTypeHeaderValue.Parse("multipart/form-data; boundary=file");
        }

        protected override bool TryComputeLength(out long length)
        {
            length = Head.Length + _content.Length + Tail.Length;
            return true;
        }

        protected override async Task SerializeToStreamAsync(Stream stream, TransportContext? context)
        {
            await stream.WriteAsync(Head);
            for (var at = 0; at < _content.Length; at += PieceSize)
                await stream.WriteAsync(_content.AsMemory(at, Math.Min(PieceSize, _content.Length - at)));
            await stream.WriteAsync(Tail);
        }
    }
}
