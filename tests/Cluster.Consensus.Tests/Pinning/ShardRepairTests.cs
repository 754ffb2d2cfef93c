using Cluster.Consensus.Census;
using Cluster.Consensus.Clients;
using Cluster.Consensus.Pinning;
using Cluster.Consensus.Replication;
using Cluster.Consensus.Undo;
using Cluster.Contracts;
using Cluster.Model;
using Ipld;
using Microsoft.Extensions.DependencyInjection;
using static Cluster.Consensus.Tests.TestPeer;
using V1 = Cluster.Contracts.V1;

namespace Cluster.Consensus.Tests.Pinning;

/// <summary>Roots whose parts are missing, weak or left over. Files 1 and 2 share a shard.</summary>
public sealed class ShardRepairTests : IAsyncLifetime
{
    private readonly FakeMajority _majority = new(TimeProvider.System);
    private readonly TestPeer _peer;
    private readonly LosingReader _lists = new();

    public ShardRepairTests() => _peer = new(
        replace: services => services.AddSingleton<IExpiryClock>(_majority).AddSingleton<IClusterDagReader>(_lists));

    public ValueTask InitializeAsync()
    {
        _peer.HaveFreeSpace(0, 1, 2);
        return ValueTask.CompletedTask;
    }

    public ValueTask DisposeAsync() => _peer.DisposeAsync();

    [Fact]
    public async Task A_new_name_writes_every_part_so_that_a_concurrent_removal_covers_none()
    {
        var list = await AddAsync(1);
        var before = list.Parts.Select(Find).ToList();
        var sequence = _peer.State.Totals.Sequence;
        _peer.Clock.Advance(TimeSpan.FromMinutes(1));

        V1.EditPinRequest edit = new() { Cid = Cid(1).ToByteString(), Options = new() { Name = "new" } };
        edit.Fields.Add(V1.EditPinRequest.Types.Field.Name);
        await new PinEditor(_peer.Operations).EditAsync(PinScope.All, edit, default);

        Assert.All(before, part =>
        {
            Assert.True(_peer.State.LastChangeOf(part.Cid) > sequence);
            Assert.Equal(part.Timestamp, Find(part.Cid).Timestamp);
            Assert.Equal(part.Allocations, Find(part.Cid).Allocations);
        });
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_root_is_unavailable_until_it_has_its_parts_back_even_without_a_majority(bool isForgotten)
    {
        var list = await AddAsync(1);
        await RemoveAsync(list.Parts);
        if (isForgotten)
            _peer.State.History.Forget(list.Parts);
        _majority.Responds = false;
        Assert.Equal([(Cid(1), PinHealth.Unavailable)], await FindFaultsAsync());

        await RunPassesAsync(1);
        Assert.DoesNotContain(list.Parts, _peer.State.Contains);
        await RunPassesAsync(1);

        Assert.Empty(await FindFaultsAsync());
        Assert.All(list.Shards.Select(Find), shard => Assert.Equal((PinType.Shard, 1), (shard.Type, shard.Allocations!.Count)));
        Assert.All(list.Parts, part => Assert.True(Find(part).Options.Metadata!.ContainsKey(ShardParts.RenewedKey)));
        Assert.Equal([list.ClusterDag], _peer.Daemon.Stored.Select(block => block.Cid.ToCid()));
        if (!isForgotten)
            Assert.Equal([Id(2)], Find(list.Shards[0]).Allocations);
    }

    [Fact]
    public async Task A_removal_that_proceeds_shard_by_shard_is_not_undone()
    {
        var list = await AddAsync(1);
        foreach (var part in list.Parts)
        {
            await RemoveAsync([part]);
            await RunPassesAsync(1);
        }

        Assert.Equal(1UL, _peer.State.Totals.Count);
    }

    [Fact]
    public async Task A_weak_shard_degrades_its_root_and_is_raised_with_a_majority()
    {
        var list = await AddAsync(1);
        await _peer.ForceAsync(Find(Cid(1)) with { Options = Factors(2, 2) });
        _majority.Responds = false;
        await RunPassesAsync(3);
        Assert.Equal([(Cid(1), PinHealth.Degraded)], await FindFaultsAsync());

        _majority.Responds = true;
        await RunPassesAsync(1);

        Assert.Empty(await FindFaultsAsync());
        Assert.All(list.Shards, shard => Assert.Equal(2, Find(shard).Allocations!.Count));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_long_list_of_an_older_peer_gets_pins_for_its_pages_and_they_go_with_the_root(bool arePagesLost)
    {
        var list = await AddAsync(1, [.. Enumerable.Range(100, ShardingSink.MaxLinks + 1).Select(Cid)]);
        Assert.Equal(2, list.Pages.Count);
        if (arePagesLost)
        {
            _lists.LoseAllBut(list.ClusterDag);
            Assert.Equal([(Cid(1), PinHealth.Unavailable)], await FindFaultsAsync());
        }

        await RunPassesAsync(2);

        Assert.All(list.Pages.Select(Find), page => Assert.True(page is { IsOnAllPeers: true, Cid.Codec: Multicodec.Raw }));
        foreach (var block in _peer.Daemon.Stored)
            _lists.Links[block.Cid.ToCid()] = DagCbor.Links(block.Data.Span);
        Assert.Empty(await FindFaultsAsync());
        await _peer.PinAsync(Request(1, new PinOptions { Name = "new" }));
        Assert.All(list.Pages, page => Assert.True(Find(page).IsOnAllPeers));
        await _peer.UnpinAsync(1);
        Assert.Equal(0UL, _peer.State.Totals.Count);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_file_whose_list_is_lost_or_corrupt_can_be_removed_and_purged(bool isCorrupt)
    {
        var list = await AddAsync(1);
        _lists.LoseAllBut(default);
        _lists.Cause = isCorrupt ? new FormatException() : new TimeoutException();

        await _peer.UnpinAsync(1);

        Assert.All(list.Shards, shard => Assert.True(_peer.State.Contains(shard)));
        Assert.Equal([list.ClusterDag, Cid(1)], await ListPurgedAsync(Cid(1)));
    }

    [Fact]
    public async Task A_file_stays_while_the_IPFS_daemon_fails_to_read_its_list()
    {
        await AddAsync(1);
        _lists.LoseAllBut(default);
        _lists.Cause = new ClusterException(ClusterErrorKind.Unavailable, "the IPFS daemon is away");

        await Assert.ThrowsAsync<ClusterException>(async () => await _peer.UnpinAsync(1));

        Assert.True(_peer.State.Contains(Cid(1)));
    }

    [Fact]
    public async Task Shards_that_removals_have_left_go_with_a_majority_unless_an_add_has_written_them()
    {
        var first = await AddAsync(1);
        var second = await AddAsync(2);
        await RunPassesAsync(1);
        await RemoveAsync([Cid(1), Cid(2), first.ClusterDag, second.ClusterDag]);
        _peer.Clock.Advance(TimeSpan.FromSeconds(1));
        await _peer.ForceAsync(Find(second.Shards[1]) with { Timestamp = GoTime.Now(_peer.Clock) });
        await RunPassesAsync(1);
        _peer.Clock.Advance(LeftoverShardRemover.Delay);
        _majority.Responds = false;
        await RunPassesAsync(1);
        Assert.Equal(3UL, _peer.State.Totals.Count);

        _majority.Responds = true;
        await _peer.DuringGapAsync(() => RunPassesAsync(1));
        Assert.Equal(3UL, _peer.State.Totals.Count);
        await RunPassesAsync(1);

        Assert.Equal([second.Shards[1]], first.Shards.Union(second.Shards).Where(_peer.State.Contains));
    }

    [Fact]
    public async Task A_purge_spares_a_shard_until_the_last_file_that_can_be_restored_is_purged()
    {
        var first = await AddAsync(1);
        var second = await AddAsync(2);
        await _peer.UnpinAsync(1);
        await _peer.UnpinAsync(2);

        var purged = await ListPurgedAsync(Cid(1));
        Assert.Equal([first.Shards[1], first.ClusterDag, Cid(1)], purged);
        await Assert.ThrowsAsync<ClusterException>(() => ListPurgedAsync(first.Shards[0]));

        _peer.State.History.Forget(purged);
        Assert.Equal([.. second.Parts, Cid(2)], await ListPurgedAsync(Cid(2)));
    }

    [Fact]
    public async Task A_restore_brings_back_a_shard_that_an_older_peer_has_purged()
    {
        var list = await AddAsync(1);
        await _peer.UnpinAsync(1);
        _peer.State.History.Forget([list.Shards[0]]);

        await _peer.Get<PinRestorer>().RestoreAsync(PinScope.All, Cid(1), default);

        Assert.All(list.Parts, part => Assert.True(_peer.State.Contains(part)));
    }

    [Fact]
    public async Task A_restore_is_confirmed_only_for_pins_and_files_with_all_their_bytes()
    {
        _ = await AddAsync(1);
        var second = await AddAsync(2);
        await _peer.ForceAsync(
            Find(second.Shards[1]) with { Allocations = [Id(1)] },
            Request(3, Factors(1, 1)) with { Allocations = [Id(1)] },
            Request(4, Factors(1, 1)) with { Allocations = [Id(2)] });
        _peer.Copies.States[Id(1)] = CopyState.Waiting;

        var finding = _peer.Create<RestoreConfirmer>().FindUnconfirmedAsync([.. Enumerable.Range(1, 4).Select(Cid).Select(Find)], default);
        await _peer.Clock.PassUntilAsync(finding, TimeSpan.FromSeconds(1));

        Assert.Equal([Cid(2), Cid(3), second.Shards[1]], (await finding).Order());
    }

    private Pin Find(Cid cid) => Assert.IsType<Pin>(_peer.State.Find(cid));

    private Task<ulong> RemoveAsync(IEnumerable<Cid> cids) =>
        _peer.Consensus.CommitAsync([.. cids.Select(StateOperation.Remove)], default).AsTask();

    private async Task RunPassesAsync(int count)
    {
        for (var pass = 0; pass < count; pass++)
            await _peer.Get<ShardRepairWorker>().RunOnceAsync(default);
    }

    private async Task<List<(Cid, PinHealth)>> FindFaultsAsync()
    {
        using var snapshot = _peer.State.CreateSnapshot();
        return [.. (await _peer.Get<ShardedRootCheck>().FindFaultsAsync(snapshot, default)).Select(each => (each.Key, each.Value.Health))];
    }

    private async Task<List<Cid>> ListPurgedAsync(Cid cid)
    {
        var reader = _peer.Get<RemovedPinReader>();
        return [.. (await reader.GetPurgedAsync(reader.Get(cid), default)).Select(removed => removed.Pin.Cid)];
    }

    /// <summary>Commits a file as an older peer does, and so without pins for the pages of its list.</summary>
    private async Task<ShardList> AddAsync(int file, Cid[]? shards = null)
    {
        shards ??= [Cid(30), Cid(20 + file)];
        var blocks = ShardingSink.EncodeList(shards);
        foreach (var block in blocks)
            _lists.Links[block.Cid] = DagCbor.Links(block.Data.Span);
        _lists.Links[shards[0]] = [Cid(99)];
        var root = Request(file, Factors(1, 1) with { Mode = PinMode.Direct }) with { Type = PinType.Meta, Reference = blocks[0].Cid };
        var parts = ShardRule.Describe(root, new(root.Reference, [], shards), static _ => true)
            .Select(part => part with { Allocations = part.IsOnAllPeers ? [] : [Id(2)] });
        await _peer.ForceAsync([.. parts.Append(root).Select(pin => pin with { Timestamp = GoTime.Now(_peer.Clock) })]);
        return await _lists.ReadListAsync(_peer.State, root.Reference, default);
    }

    /// <summary>A working IPFS daemon that never finds the blocks that it lacks.</summary>
    private sealed class LosingReader : IClusterDagReader
    {
        public Dictionary<Cid, IReadOnlyList<Cid>> Links { get; } = [];

        public Exception Cause { get; set; } = new TimeoutException();

        public void LoseAllBut(Cid kept)
        {
            foreach (var cid in Links.Keys.Where(cid => cid != kept).ToList())
                Links.Remove(cid);
        }

        public Task<IReadOnlyList<Cid>> ReadLinksAsync(Cid clusterDag, CancellationToken cancellationToken) => Task.FromResult(
            Links.GetValueOrDefault(clusterDag) ?? throw new ClusterException(ClusterErrorKind.Internal, "lost", Cause));
    }
}
