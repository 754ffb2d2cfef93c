using Cluster.Connector.Space;
using Cluster.Testing.FakeIpfs;
using Cluster.Testing.LocalIpfs;
using Ipld;
using KuboRpc;
using Microsoft.Extensions.Logging.Abstractions;

namespace Cluster.Connector.Tests;

public sealed class RoomTests
{
    private static readonly KuboPinRequest Request = new() { Cid = CidPrefix.V1.Sum(Multicodec.Raw, [1]), IsAllocated = true };

    private readonly FakeTimeProvider _timeProvider = new();
    private long _repoSize = 5_000_000;

    [KuboFact]
    public async Task An_allocated_pin_fails_if_its_missing_blocks_do_not_fit()
    {
        await using var ipfs = await IpfsDaemon.StartAsync(new IpfsDaemonOptions { StorageMax = 1_000_000 });
        await using var kubo = new KuboClient(new KuboOptions { Address = KuboEndpoint.Parse(ipfs.ApiMultiaddress) });
        var leaf = new KuboBlock(CidPrefix.V1.Sum(Multicodec.Raw, new byte[1_000_000]), new byte[1_000_000]);
        var directory = DagPbNode.Encode([new DagPbLink(leaf.Cid, "file", 1_000_000)], new byte[] { 8, 1 });
        var request = Request with { Cid = CidPrefix.V1.Sum(Multicodec.DagPb, directory) };
        await kubo.PutBlockAsync(new KuboBlock(request.Cid, directory));

        // Beside the fetch while the room is not known to be tight, then before it.
        var unaware = new RoomGuard(kubo, TimeProvider.System, NullLogger.Instance);
        await Assert.ThrowsAsync<NoRoomException>(() => unaware.PinAsync(request, null, default));
        var guard = new RoomGuard(kubo, _timeProvider, NullLogger.Instance);
        await guard.GetStatAsync(default);
        var error = await Assert.ThrowsAsync<NoRoomException>(() => guard.PinAsync(request, null, default));
        Assert.StartsWith("no space left: the content needs 1000000 more bytes", error.Message);

        await kubo.PutBlockAsync(leaf);
        await guard.PinAsync(request, null, default);
        var size = new TaskCompletionSource<KuboPinProgress>();
        await guard.PinAsync(request, new Progress<KuboPinProgress>(size.SetResult), default);
        Assert.Equal(1_000_000 + directory.Length, (await size.Task.WaitAsync(TimeSpan.FromMinutes(1))).Bytes);
    }

    [Theory]
    [InlineData(0, 15)]
    [InlineData(2_000_000, 0)]
    public async Task A_full_disk_leaves_no_free_space_until_some_is_freed_or_time_passes(int freed, int minutes)
    {
        await using var ipfs = new FakeIpfsDaemon(request => request.Command.Split('?')[0] switch
        {
            "repo/stat" => Step.Answer(200, $$"""{"RepoSize":{{_repoSize}},"StorageMax":9000000}"""),
            "pin/add" => Step.Answer(500, """{"Message":"pin: write blocks/temp: no space left on device"}"""),
            _ => Step.Answer(500, """{"Message":"not pinned"}"""),
        });
        await using var kubo = new KuboClient(new KuboOptions { Address = KuboEndpoint.Tcp("127.0.0.1", ipfs.Port) });
        var guard = new RoomGuard(kubo, _timeProvider, NullLogger.Instance);
        await Assert.ThrowsAsync<KuboResponseException>(() => guard.PinAsync(Request, null, default));
        Assert.Equal(new RepoStat(5_000_000, 5_000_000), await guard.GetStatAsync(default));
        _repoSize -= freed;
        _timeProvider.Advance(TimeSpan.FromMinutes(minutes));
        Assert.Equal(9_000_000UL, (await guard.GetStatAsync(default)).StorageMax);

        // A pin on all peers is tried whatever the room.
        await Assert.ThrowsAsync<KuboResponseException>(() => guard.PinAsync(Request with { IsAllocated = false }, null, default));
        Assert.DoesNotContain(ipfs.Received, request => request.Command.StartsWith("files/", StringComparison.Ordinal));
    }
}
