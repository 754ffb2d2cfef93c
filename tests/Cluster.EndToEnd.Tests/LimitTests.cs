using System.Net;
using System.Text.Json.Nodes;
using Cluster.Contracts;
using Cluster.EndToEnd.Tests.Clusters;
using Cluster.Gateway.Tests.Http;
using Cluster.Hosting;
using Cluster.Hosting.Clients;
using Cluster.Testing.LocalIpfs;
using Google.Protobuf;
using Grpc.Core;
using Ipld;
using V1 = Cluster.Contracts.V1;

namespace Cluster.EndToEnd.Tests;

/// <summary>The limits of docs/reference/limits.md on a peer whose services have 256 MiB of heap each.</summary>
[Trait("Category", "Slow")]
public sealed class LimitTests : IAsyncLifetime
{
    private const int Pins = 24;

    private static readonly string Large = new('a', 900_000);

    private readonly string[] _cids = [.. Enumerable.Range(0, Pins).Select(i => InlineCids.Create(130, i))];
    private readonly List<RawHttp> _stalled = [];
    private IpfsDaemon _ipfs = null!;
    private PeerProcess _peer = null!;
    private IReadOnlyDictionary<string, int> _services = null!;

    public async ValueTask InitializeAsync()
    {
        _ipfs = await IpfsDaemon.StartAsync();
        _peer = await ClusterBuilder.DefaultPeers().CreatePeerAsync(_ipfs.ApiMultiaddress);

        // Hexadecimal. Native programs ignore a value that begins with 0x.
        _peer.Variables["DOTNET_GCHeapHardLimit"] = "10000000";
        await _peer.StartDaemonAsync();
        _services = _peer.Services();
        foreach (var cid in _cids)
        {
            using var request = new StringContent($$$"""{"cid":"{{{cid}}}","meta":{"m":"{{{Large}}}"}}""");
            (await _peer.Http.PostAsync(new Uri(_peer.PinningService, "pins"), request)).EnsureSuccessStatusCode();
        }
    }

    public async ValueTask DisposeAsync()
    {
        _stalled.ForEach(client => client.Dispose());
        await _peer.DisposeAsync();
        await _ipfs.DisposeAsync();
    }

    [Fact]
    public async Task Large_pins_are_listed_in_small_messages_beside_unfinished_bodies()
    {
        Stall(_peer.PinningService, 400, $"POST /pins HTTP/1.1\r\nHost: a\r\nContent-Length: 1000000\r\n\r\n{Large}");

        Assert.Equal(Pins, (await _peer.LinesAsync("pins")).Length);
        var everything = new Uri(_peer.PinningService, "pins?limit=1000&status=queued,pinning,pinned,failed");
        Assert.Equal(Pins, (int)JsonNode.Parse(await _peer.Http.GetStringAsync(everything))!["count"]!);

        using var channels = new ServiceChannels(new ServiceEndpoints(_peer.Folder, _ => null), null);
        var cluster = new V1.Cluster.ClusterClient(channels.For(ServiceName.Consensus));
        var tracker = new V1.Tracker.TrackerClient(channels.For(ServiceName.Tracker));
        ByteString[] cids = [.. _cids.Select(cid => Cid.Parse(cid).ToByteString())];
        await AssertListAsync(tracker.StatusAll(new()).ResponseStream, page => page.Items.Count);
        await AssertListAsync(cluster.Allocations(new()).ResponseStream, page => page.Pins.Count);
        await AssertListAsync(cluster.StatusAll(new() { Cids = { cids } }).ResponseStream, page => page.Items.Count);
        using var calls = cluster.Calls();
        var lookups = cids.Select((cid, i) => new V1.Call { Id = (ulong)i + 1, Allocation = new() { Cid = cid } });
        await calls.RequestStream.WriteAsync(new() { Calls = { lookups } });
        await calls.RequestStream.CompleteAsync();
        await AssertListAsync(calls.ResponseStream, page => page.Results.Count(result => result.Pin is not null));

        var connector = new V1.Connector.ConnectorClient(channels.For(ServiceName.Connector));
        var block = (await connector.GetBlockAsync(new() { Cid = cids[0] })).Data;
        Assert.Equal(block.Skip(1).Take(2), (await connector.GetBlockAsync(new() { Cid = cids[0], Offset = 1, Length = 2 })).Data);
        Assert.Empty((await connector.GetBlockAsync(new() { Cid = cids[0], Offset = uint.MaxValue, Length = 2 })).Data);
        AssertUnharmed();
    }

    [Fact]
    [Trait("Category", "Long")]
    public async Task A_hundred_stalled_readers_are_served_in_turn_or_rejected()
    {
        Stall(_peer.Rest, 100, "GET /pins HTTP/1.1\r\nHost: a\r\n\r\n");
        await _peer.PinAsync(InlineCids.Create(130, Pins));

        // The last ones are rejected after 30 s.
        _stalled[^1].AwaitHead();

        Assert.Equal(Pins + 1, (await _peer.LinesAsync("pins")).Length);
        AssertUnharmed();
    }

    [Fact]
    [Trait("Category", "Long")]
    public async Task An_upload_gets_its_turn_after_stalled_ones()
    {
        const string Headers = "Host: a\r\nContent-Type: multipart/form-data; boundary=b\r\nContent-Length: 1000000";
        Stall(_peer.Rest, 200, $"POST /add HTTP/1.1\r\n{Headers}\r\n\r\n--b\r\nContent-Disposition: form-data\r\n\r\n{Large}");

        using var upload = new MultipartFormDataContent { { new StringContent("content"), "file", "a" } };
        (await _peer.Http.PostAsync(new Uri(_peer.Rest, "add?stream-channels=false"), upload)).EnsureSuccessStatusCode();
        AssertUnharmed();
    }

    private static async Task AssertListAsync<T>(IAsyncStreamReader<T> stream, Func<T, int> count)
        where T : IMessage
    {
        var pages = await stream.ReadAllAsync().ToListAsync();
        Assert.Equal(Pins, pages.Sum(count));
        Assert.InRange(pages.Max(page => page.CalculateSize()), Large.Length, 4_000_000);
    }

    private void Stall(Uri api, int clients, string request)
    {
        var bytes = System.Text.Encoding.ASCII.GetBytes(request);
        for (var i = 0; i < clients; i++)
        {
            _stalled.Add(new RawHttp(new IPEndPoint(IPAddress.Loopback, api.Port)));
            _stalled[^1].Send(bytes);
        }
    }

    private void AssertUnharmed()
    {
        Assert.False(_peer.Log.Contains("OutOfMemory", StringComparison.Ordinal), _peer.Log);
        Assert.Equal(_services, _peer.Services());
    }
}
