using System.Net;
using System.Net.Sockets;
using System.Threading.Channels;
using Cluster.Contracts;
using Cluster.Contracts.V1;
using Cluster.Gateway.Adder;
using Cluster.Gateway.PublicApi.Uploads;
using Cluster.Gateway.Tests.Http;
using Cluster.Gateway.Tests.Rest;
using Cluster.IpfsUploads;
using Cluster.Testing.FakeIpfs;
using Google.Protobuf;
using Grpc.Core;
using Ipld;
using KuboRpc;
using Microsoft.Extensions.Logging.Abstractions;

namespace Cluster.Gateway.Tests.Adder;

/// <summary>Uploads beside peers and IPFS daemons that are slow or frozen.</summary>
public sealed class SlowDestinationTests
{
    private const string Multipart = "Content-Type: multipart/form-data; boundary=b";
    private const string File = "--b\r\nContent-Disposition: form-data; name=\"file\"; filename=\"a.txt\"\r\n\r\nslow\r\n--b--\r\n";

    private static readonly TimeSpan Second = TimeSpan.FromSeconds(1);
    private static readonly ByteString Slow = CreatePeer(1);
    private static readonly ByteString Fast = CreatePeer(2);

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task An_add_does_not_wait_for_a_peer_beyond_its_minimum(bool isBesideOthers)
    {
        await using var peer = await FakePeer.StartAsync();
        peer.Cluster.BlockPeers = isBesideOthers ? [FakePeer.PeerBytes, Slow, Fast] : [FakePeer.PeerBytes, Slow];
        peer.Network.Slow = Slow;

        Assert.Empty((await AddAsync(peer, "")).Trailers);

        Assert.Equal(peer.Cluster.BlockPeers, Assert.Single(peer.Cluster.Pins.Values).Allocations);
        Assert.Equal(isBesideOthers, peer.Network.Released.Task.IsCompleted);
    }

    [Theory]
    [InlineData(2, "")]
    [InlineData(1, "&no-pin=true")]
    public async Task An_add_waits_for_a_peer_that_it_needs_and_names_it(int minimum, string query)
    {
        await using var peer = await FakePeer.StartAsync();
        (peer.Cluster.BlockPeers, peer.Cluster.MinCopies, peer.Network.Slow) = ([FakePeer.PeerBytes, Slow], minimum, Slow);

        var adding = AddAsync(peer, "?progress-id=mine" + query);
        await Eventually.HoldsAsync(() => peer.Client.RunningUploads.Find(null, "mine").Any(upload => upload.GetWaits().Count > 0));

        var wait = Assert.Single(peer.Client.RunningUploads.Find(null, "mine").Single().GetWaits());
        Assert.Equal((Slow, Contracts.Api.V1.UploadStage.Receiving), (wait.Peer, wait.Stage));
        Assert.Empty(peer.Client.RunningUploads.Find("alice", "mine"));
        Assert.Empty((await new UploadProgressReader(peer.Client).ReadAsync("other", default)).AwaitedPeers);
        peer.Network.Released.SetResult(false);
        Assert.Empty((await adding).Trailers);
        Assert.Equal(string.Empty, peer.Timeouts["/ipfscluster.v1.PeerNetwork/PutBlocks"]);
    }

    [Theory]
    [InlineData(256 << 10, 20)]
    [InlineData(2 << 20, 3)]
    [InlineData(8 << 20, 1)]
    public async Task An_upload_queues_about_as_many_bytes_whatever_the_size_of_its_blocks(int blockBytes, int expected)
    {
        await using var peer = await FakePeer.StartAsync();
        var reading = new TaskCompletionSource();
        peer.Network.Reading = reading.Task;
        await using var upload = await BlockStreamer.OpenAsync(
            peer.Client, new(FakePeer.PeerBytes, null, [Fast], Required: 1), NullLogger.Instance, default);
        var (data, queued, putting) = (new byte[blockBytes], 0, Task.CompletedTask);

        for (; putting.IsCompleted; queued++)
            putting = upload.PutAsync(new(CidPrefix.V1.Sum(Multicodec.Raw, [(byte)queued]), data, null), default).AsTask();

        // The connection may already have taken the first megabyte of small blocks.
        Assert.InRange(queued, expected, expected + ((1 << 20) / blockBytes));
        reading.SetResult();
        await putting.WaitAsync(TimeSpan.FromMinutes(1));
    }

    [Fact]
    public async Task An_import_fails_ten_seconds_after_the_IPFS_daemon_has_frozen()
    {
        using var frozen = new TcpListener(IPAddress.Loopback, 0);
        frozen.Start();
        var time = new FakeTimeProvider();
        await using var daemon = CreateDaemon(((IPEndPoint)frozen.LocalEndpoint).Port, time, out _);
        var importing = daemon.ImportAsync(Channel.CreateUnbounded<KuboBlock>().Reader.ReadAllAsync(), static () => null, default);
        for (var second = 0; second < 10; second++)
        {
            Assert.False(importing.IsCompleted);
            time.Advance(Second);
        }

        var error = await Assert.ThrowsAsync<KuboTimeoutException>(() => importing);
        Assert.Equal("the IPFS daemon gave no answer for 10 s", error.Message);
    }

    [Fact]
    public async Task An_import_goes_on_for_seven_hours_while_the_IPFS_daemon_answers()
    {
        await using var slow = new ImportingDaemon();
        var time = new FakeTimeProvider();
        await using var daemon = CreateDaemon(slow.Daemon.Port, time, out var kubo);
        using var client = new CancellationTokenSource();
        var importing = daemon.ImportAsync(Channel.CreateUnbounded<KuboBlock>().Reader.ReadAllAsync(), static () => null, client.Token);
        for (var second = 0; second < 30; second++)
        {
            time.Advance(Second);
            await Eventually.HoldsAsync(() => kubo.Liveness.Silence < 3 * Second);
        }

        for (var second = 0; second < 7 * 3600; second++)
        {
            ((Libp2p.Transfers.ProbedLiveness)kubo.Liveness).MarkHeard();
            time.Advance(Second);
        }

        await client.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => importing);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task A_call_to_a_service_ends_only_if_that_is_silent(bool answers)
    {
        var (time, result) = (new FakeTimeProvider(), new TaskCompletionSource<int>());
        var service = new Libp2p.Transfers.ProbedLiveness(_ => Task.FromResult(answers), time);
        var call = service.WatchAsync("consensus", result.Task.WaitAsync, time, default);
        for (var second = 0; second < (answers ? 600 : 10); second++)
            time.Advance(Second);
        result.SetResult(7);

        if (answers)
            Assert.Equal(7, await call);
        else
            Assert.EndsWith("gave no answer for 10 s", (await Assert.ThrowsAsync<RpcException>(() => call)).Status.Detail);
    }

    private static ByteString CreatePeer(byte number) =>
        Libp2p.PeerId.FromBytes([0, 36, 8, 1, 0x12, 32, .. new byte[31], number]).ToByteString();

    private static Task<RawAnswer> AddAsync(FakePeer peer, string query) =>
        Task.Run(() => peer.Request("POST", "/add" + query, File, Multipart));

    /// <summary>No block arrives in these tests, so the connector is never called.</summary>
    private static LocalIpfsDaemon CreateDaemon(int port, TimeProvider time, out KuboClient kubo)
    {
        kubo = new KuboClient(new KuboOptions { Address = KuboEndpoint.Tcp("127.0.0.1", port) }, null, time);
        return new(kubo, new UnusedConnector(), time, NullLogger.Instance);
    }

    private sealed class UnusedConnector : Connector.ConnectorClient;
}
