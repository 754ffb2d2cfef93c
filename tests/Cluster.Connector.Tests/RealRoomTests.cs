using System.Globalization;
using Cluster.Connector.Space;
using Cluster.Testing.FakeIpfs;
using Ipld;
using KuboRpc;
using Microsoft.Extensions.Logging.Abstractions;

namespace Cluster.Connector.Tests;

/// <summary>The room that a disk really has, and that content really needs.</summary>
public sealed class RealRoomTests
{
    private const ulong MiB = 1 << 20;

    private readonly Dictionary<Cid, byte[]> _nodes = [];

    [Theory]
    [InlineData(600, 1000, 1000, true, 500)]
    [InlineData(99, 1000, 1000, true, 0)]
    [InlineData(600, 1000, 103, true, 3)]
    [InlineData(600, 1000, 0, true, 0)]
    [InlineData(600, 1000, 0, false, 500)]
    [InlineData(600, 0, 0, true, 500)]
    public void A_disk_has_the_room_that_its_bytes_and_inodes_allow(uint free, uint inodes, uint freeInodes, bool isFlat, uint room) =>
        Assert.Equal(room * MiB, new DiskSpace(1000 * MiB, free * MiB, inodes, freeInodes).GetRoom(isFlat));

    [Theory]
    [InlineData(100, 100, 10, 130)]
    [InlineData(100, 120, 10, 130)]
    [InlineData(100, 140, 10, 140)]
    [InlineData(100, 100, 90, 100)]
    [InlineData(40, 40, 10, 40)]
    public void Deleted_bytes_count_as_free_until_a_late_disk_must_have_shown_them(uint before, uint after, int seconds, uint expected)
    {
        var time = new FakeTimeProvider();
        var corrector = new RoomCorrector(time);
        corrector.AddLateSpace(new(1000 * MiB, before * MiB, 0, 0), repoSize: 500 * MiB);
        time.Advance(TimeSpan.FromSeconds(seconds));

        Assert.Equal(expected * MiB, corrector.AddLateSpace(new(1000 * MiB, after * MiB, 0, 0), repoSize: 470 * MiB).FreeBytes);
    }

    [Fact]
    public async Task A_count_that_has_wrapped_below_zero_does_not_fill_the_peer()
    {
        await using var ipfs = new FakeIpfsDaemon(static _ => Step.Answer(200, """{"RepoSize":18446744073704551616,"StorageMax":5000}"""));
        await using var kubo = new KuboClient(new KuboOptions { Address = KuboEndpoint.Tcp("127.0.0.1", ipfs.Port) });

        Assert.Equal(5000UL, (await new MeasuredRepository(kubo, TimeProvider.System, new(1), NullLogger.Instance).RepoStatAsync()).Room);
    }

    [MountFact]
    public async Task A_full_disk_counts_only_if_it_has_the_repository_of_the_IPFS_daemon()
    {
        using var disk = SmallDisk.Mount(1 << 20);
        await using var ipfs = new FakeIpfsDaemon(static request => Step.Answer(200, request.Command == "config/show"
            ? """{"Identity":{"PeerID":"ours"},"Datastore":{"Spec":{"type":"pebbleds","path":"."}}}"""
            : """{"RepoSize":5000,"StorageMax":10000000000}"""));
        await using var kubo = new KuboClient(new KuboOptions { Address = KuboEndpoint.Tcp("127.0.0.1", ipfs.Port) });
        await File.WriteAllTextAsync(Path.Combine(disk.Folder, "api"), "");
        disk.Fill(1_000_000);

        Assert.Equal((10_000_000_000UL, false), await MeasureAsync("other"));
        Assert.Equal((5000UL, true), await MeasureAsync("ours"));

        async Task<(ulong Max, bool RejectsUploads)> MeasureAsync(string id)
        {
            await File.WriteAllTextAsync(Path.Combine(disk.Folder, "config"), $$$"""{"Identity":{"PeerID":"{{{id}}}"}}""");
            var repository = new MeasuredRepository(kubo, TimeProvider.System, new(1), NullLogger.Instance) { Folders = [disk.Folder] };
            var guard = new RoomGuard(repository, TimeProvider.System, NullLogger.Instance);
            var stat = await guard.GetStatAsync(default);
            Assert.True(stat.NeedsCompaction);
            return (stat.StorageMax, await guard.FindFullAsync(default) is not null);
        }
    }

    [Theory]
    [InlineData(1, 1, 1, 1)]
    [InlineData(3, 1, 0.15, 0.34)]
    [InlineData(100, 1, 0, 0.02)]
    [InlineData(1, 4, 0.15, 0.25)]
    public async Task Only_distinct_missing_leaves_count_although_every_folder_is_new(int newEvery, int copies, double min, double max)
    {
        var files = Enumerable.Range(0, 10_000)
            .Select(static i => new DagPbLink(CidPrefix.V1.Sum(Multicodec.Raw, BitConverter.GetBytes(i)), "", MiB)).ToList();
        var stored = files.Where((_, i) => i % newEvery != 0).Select(static file => file.Cid).ToHashSet();
        var root = AddFolder(Enumerable.Repeat(AddFolder(files.Chunk(100).Select(AddFolder)), copies));
        var sampler = new MissingShareSampler(
            (cid, _) => Task.FromResult(!stored.Contains(cid)), (cid, _) => Task.FromResult(_nodes[cid]), MiB);

        await sampler.SampleAsync(root.Cid, new Random(1), default);

        Assert.InRange(sampler.MinMissingShare, min, max);
    }

    [Fact]
    public async Task A_fetch_that_may_fit_runs_until_the_room_is_gone()
    {
        var repository = new FillingRepository();
        var guard = new RoomGuard(repository, TimeProvider.System, NullLogger.Instance);
        await guard.GetStatAsync(default);
        repository.IsFull = () => guard.HasDoubtfulFetch;
        var request = new KuboPinRequest { Cid = AddFolder([]).Cid, IsAllocated = true };

        var error = await Assert.ThrowsAsync<NoRoomException>(() => guard.PinAsync(request, null, default));

        Assert.Contains("and 0 are free", error.Message);
        Assert.False(guard.HasDoubtfulFetch);
    }

    private DagPbLink AddFolder(IEnumerable<DagPbLink> entries)
    {
        var links = entries.Select(static (link, i) => new DagPbLink(link.Cid, i.ToString("D3", CultureInfo.InvariantCulture), link.Size));
        var node = new DagPbNode([.. links], new byte[] { 8, 1 });
        var cid = CidPrefix.V1.Sum(Multicodec.DagPb, node.Encode());
        _nodes[cid] = node.Encode();
        return new(cid, "", DagPbNode.CumulativeSize(_nodes[cid].Length, node.Links));
    }

    private sealed class FillingRepository : IKuboRepository
    {
        public Func<bool> IsFull { get; set; } = static () => false;

        public Task<RepoStat> RepoStatAsync(CancellationToken cancellationToken) => Task.FromResult(new RepoStat(IsFull() ? 10U : 6U, 10));

        public Task<ulong> GetStatedSizeAsync(Cid cid, bool missingOnly, CancellationToken cancellationToken) => Task.FromResult(6UL);

        public Task<ulong> EstimateMissingAsync(Cid cid, ulong maxFetchedBytes, CancellationToken cancellationToken) =>
            Task.FromResult(3UL);

        public Task<bool> IsPinnedAsync(Cid cid, CancellationToken cancellationToken) => Task.FromResult(false);

        public ulong? TakeImportedPin(Cid cid) => null;

        public Task<KuboPinOutcome> PinAsync(
            KuboPinRequest request, IProgress<KuboPinProgress>? progress, CancellationToken cancellationToken)
        {
            progress?.Report(new(2, 1));
            return new TaskCompletionSource<KuboPinOutcome>().Task.WaitAsync(cancellationToken);
        }
    }
}
