using System.Net;
using System.Text.Json.Nodes;
using Cluster.EndToEnd.Tests.Clusters;
using Cluster.Testing.LocalIpfs;

namespace Cluster.EndToEnd.Tests;

/// <summary>The IPFS proxy of a whole peer, between real clients and a real IPFS daemon.</summary>
[Trait("Category", "EndToEnd")]
public sealed class IpfsProxyTests(ITestOutputHelper output)
{
    private const int Megabyte = 1024 * 1024;

    /// <summary>Only to end a test that hangs.</summary>
    private static readonly TimeSpan Limit = TimeSpan.FromMinutes(3);

    [Fact]
    [Trait("Category", "Long")]
    public async Task A_cluster_serves_as_the_IPFS_daemon_of_another_cluster()
    {
        await using var ipfs = await IpfsDaemon.StartAsync();
        await using var lower = await ClusterBuilder.DefaultPeers().StartPeerAsync(ipfs.ApiMultiaddress);
        await using var upper = await ClusterBuilder.DefaultPeers().StartPeerAsync($"/ip4/127.0.0.1/tcp/{lower.Proxy.Port}");

        var root = await AddAsync(new Uri(upper.Proxy, "api/v0/add?cid-version=1"), 3 * Megabyte);
        await PinnedAsync(upper, root, "pinned");
        await PinnedAsync(lower, root, "pinned");
        Assert.Contains(root, await CommandAsync(new Uri(ipfs.ApiUri, "pin/ls?type=recursive")), StringComparison.Ordinal);

        var inline = InlineCids.Create(900, 1);
        await upper.PinAsync(inline);
        await PinnedAsync(lower, inline, "pinned");

        await upper.UnpinAsync(root);
        await PinnedAsync(lower, root, "unpinned");
        await Eventually.HoldsAsync(
            Limit,
            async () => (await CommandAsync(new Uri(ipfs.ApiUri, "pin/ls?type=recursive"))).Contains(root, StringComparison.Ordinal) ? "the IPFS daemon still has the pin" : null,
            () => lower.Log);
        Assert.Equal(200, (int)(await upper.Http.GetAsync(new Uri("id", UriKind.Relative))).StatusCode);
    }

    [Fact]
    public Task Uploads_and_downloads_take_no_memory_of_their_size() => TransferAsync(200);

    [Fact]
    [Trait("Category", "Long")]
    public Task A_gigabyte_goes_up_and_down_in_flat_memory() => TransferAsync(1024);

    private async Task TransferAsync(int megabytes)
    {
        // Depending on when the garbage collector runs, a transfer of any size takes 35 to 70 MiB.
        const long allowed = 100 * Megabyte;
        await using var ipfs = await IpfsDaemon.StartAsync(new IpfsDaemonOptions { StorageMax = 10L * 1024 * Megabyte });
        await using var peer = await ClusterBuilder.DefaultPeers().StartPeerAsync(ipfs.ApiMultiaddress);
        // The first requests load code; that is not memory of a transfer.
        var small = await AddAsync(new Uri(peer.Proxy, "api/v0/add"), Megabyte);
        await DownloadAsync(new Uri(peer.Proxy, $"api/v0/cat?arg={small}"));
        var gateway = peer.Services()["cluster-gateway"];
        var idle = ProcessTable.ProportionalMemory(gateway);

        using var stop = new CancellationTokenSource();
        var peak = PeakAsync(gateway, stop.Token);
        var root = await AddAsync(new Uri(peer.Proxy, "api/v0/add?raw-leaves=true"), (long)megabytes * Megabyte);
        Assert.Equal((long)megabytes * Megabyte, await DownloadAsync(new Uri(peer.Proxy, $"api/v0/cat?arg={root}")));
        await stop.CancelAsync();
        var above = await peak - idle;
        output.WriteLine($"{megabytes} MiB up and down: gateway {idle / Megabyte} MiB idle, at most {above / Megabyte} MiB more");
        Assert.True(above < allowed, $"the gateway took {above / Megabyte} MiB more than idle");
    }

    private static async Task<long> PeakAsync(int process, CancellationToken stop)
    {
        long peak = 0;
        while (!stop.IsCancellationRequested)
        {
            peak = Math.Max(peak, ProcessTable.ProportionalMemory(process));
            await Task.WhenAny(Task.Delay(TimeSpan.FromMilliseconds(50), CancellationToken.None), Task.Delay(Timeout.Infinite, stop));
        }

        return peak;
    }

    /// <summary>Adds a file of distinct blocks; its root.</summary>
    private static async Task<string> AddAsync(Uri address, long length)
    {
        using var http = new HttpClient { Timeout = TimeSpan.FromMinutes(30) };
        using var form = new MultipartFormDataContent();
        form.Add(new StreamContent(new CountingStream(length)), "file", "big.bin");
        using var response = await http.PostAsync(address, form);
        var text = await response.Content.ReadAsStringAsync();
        Assert.True(response.StatusCode == HttpStatusCode.OK && text.Length > 0, $"{response.StatusCode} {text} {string.Join(' ', response.TrailingHeaders.SelectMany(h => h.Value))}");
        Assert.Empty(response.TrailingHeaders);
        return JsonNode.Parse(text.Split('\n', StringSplitOptions.RemoveEmptyEntries)[^1])!["Hash"]!.GetValue<string>();
    }

    private static async Task<long> DownloadAsync(Uri address)
    {
        using var http = new HttpClient { Timeout = TimeSpan.FromMinutes(30) };
        using var request = new HttpRequestMessage(HttpMethod.Post, address);
        using var response = await http.SendAsync(request, HttpCompletionOption.ResponseHeadersRead);
        response.EnsureSuccessStatusCode();
        await using var body = await response.Content.ReadAsStreamAsync();
        var buffer = new byte[Megabyte];
        long length = 0;
        for (int read; (read = await body.ReadAsync(buffer)) > 0;) length += read;
        return length;
    }

    private static async Task<string> CommandAsync(Uri address)
    {
        using var http = new HttpClient();
        using var response = await http.PostAsync(address, null);
        return await response.Content.ReadAsStringAsync();
    }

    private static Task PinnedAsync(PeerProcess peer, string cid, string status) => Eventually.HoldsAsync(
        Limit,
        async () => (await peer.StatusAsync(cid)).Values.All(value => value == status) ? null : $"{cid} is not {status}",
        () => peer.Log);

    /// <summary>A file in which no two blocks are the same: each begins with its number.</summary>
    private sealed class CountingStream(long length) : Stream
    {
        private const int BlockSize = 256 * 1024;

        private long position;

        public override bool CanRead => true;

        public override bool CanSeek => false;

        public override bool CanWrite => false;

        public override long Length => throw new NotSupportedException();

        public override long Position
        {
            get => position;
            set => throw new NotSupportedException();
        }

        public override int Read(byte[] buffer, int offset, int count)
        {
            var read = (int)Math.Min(count, length - position);
            for (var i = 0; i < read; i++, position++) buffer[offset + i] = At(position);
            return read;
        }

        private static byte At(long position)
        {
            var inBlock = position % BlockSize;
            return inBlock < sizeof(int) ? (byte)(position / BlockSize >> (int)(8 * inBlock)) : (byte)(position * 31);
        }

        public override void Flush()
        {
        }

        public override long Seek(long offset, SeekOrigin origin) => throw new NotSupportedException();

        public override void SetLength(long value) => throw new NotSupportedException();

        public override void Write(byte[] buffer, int offset, int count) => throw new NotSupportedException();
    }
}
