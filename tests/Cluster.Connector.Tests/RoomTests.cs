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

    [KuboTheory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task A_pin_fails_if_its_missing_blocks_do_not_fit(bool isAllocated)
    {
        await using var ipfs = await IpfsDaemon.StartAsync(new IpfsDaemonOptions { StorageMax = 1_000_000 });
        await using var kubo = new KuboClient(new KuboOptions { Address = KuboEndpoint.Parse(ipfs.ApiMultiaddress) });
        var leaf = new KuboBlock(CidPrefix.V1.Sum(Multicodec.Raw, new byte[1_000_000]), new byte[1_000_000]);
        var directory = DagPbNode.Encode([new DagPbLink(leaf.Cid, "file", 1_000_000)], new byte[] { 8, 1 });
        var request = Request with { Cid = CidPrefix.V1.Sum(Multicodec.DagPb, directory), IsAllocated = isAllocated };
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
        await guard.PinAsync(request with { IsAllocated = true }, new Progress<KuboPinProgress>(size.SetResult), default);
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
        Assert.Equal(new RepoStat(5_000_000, 5_000_000) { DiskRoom = 0 }, await guard.GetStatAsync(default));
        _repoSize -= freed;
        _timeProvider.Advance(TimeSpan.FromMinutes(minutes));
        Assert.Equal(9_000_000UL, (await guard.GetStatAsync(default)).StorageMax);
    }

    [Theory]
    [InlineData(10_000_000_000, false)]
    [InlineData(11_000_000_000, true)]
    public async Task Pins_on_all_peers_and_uploads_are_limited_only_by_a_chosen_StorageMax(long max, bool isLimited)
    {
        await using var ipfs = new FakeIpfsDaemon(request => request.Command.Split('?')[0] switch
        {
            "repo/stat" => Step.Answer(200, $$"""{"RepoSize":50000000000,"StorageMax":{{max}}}"""),
            "files/stat" => Step.Answer(200, """{"CumulativeSize":5000}"""),
            "pin/add" => Step.Answer(200, "{}"),
            _ => Step.Answer(500, """{"Message":"not pinned"}"""),
        });
        await using var kubo = new KuboClient(new KuboOptions { Address = KuboEndpoint.Tcp("127.0.0.1", ipfs.Port) });
        var guard = new RoomGuard(kubo, _timeProvider, NullLogger.Instance);
        await guard.GetStatAsync(default);

        var error = await Record.ExceptionAsync(() => guard.PinAsync(Request with { IsAllocated = false }, null, default));

        Assert.Equal(isLimited ? typeof(NoRoomException) : null, error?.GetType());
        Assert.Equal((isLimited, isLimited ? 5000UL : 0), (await guard.FindFullAsync(default) is not null, guard.WantedBytes));
        await Assert.ThrowsAsync<NoRoomException>(() => guard.PinAsync(Request, null, default));
    }
}
