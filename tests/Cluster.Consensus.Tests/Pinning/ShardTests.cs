using Cluster.Consensus.Copies;
using Cluster.Consensus.Jobs;
using Cluster.Consensus.Pinning;
using Cluster.Consensus.PinningService;
using Cluster.Consensus.Undo;
using Cluster.Contracts;
using Cluster.Model;
using Cluster.Model.PinningService;
using static Cluster.Consensus.Tests.TestPeer;
using Field = Cluster.Contracts.V1.EditPinRequest.Types.Field;
using V1 = Cluster.Contracts.V1;

namespace Cluster.Consensus.Tests.Pinning;

/// <summary>The files 1 and 2 share a shard. File N also has the cluster DAG 10 + N and a shard of its own, 20 + N.</summary>
public sealed class ShardTests : IAsyncLifetime
{
    private const int Shared = 30;

    private readonly TestPeer _peer = new();

    public ValueTask InitializeAsync()
    {
        _peer.HaveFreeSpace(0, 1, 2);
        foreach (var shard in (int[])[21, 22, Shared])
            _peer.Tracker.Known[Cid(shard)] = new() { Status = V1.TrackerStatus.Pinned };
        return ValueTask.CompletedTask;
    }

    public ValueTask DisposeAsync() => _peer.DisposeAsync();

    [Theory]
    [InlineData(3)]
    [InlineData(-1)]
    public async Task A_shared_shard_falls_with_the_stronger_file_and_rises_with_its_restore(int factor)
    {
        await AddAsync(1, Factors(factor, factor));
        await AddAsync(2, Factors(1, 1));
        AssertFactor(Shared, factor);

        await _peer.UnpinAsync(1);
        AssertFactor(Shared, 1);
        Assert.Null(_peer.State.Find(Cid(21)));

        await _peer.Get<PinRestorer>().RestoreAsync(PinScope.All, Cid(1), default);
        AssertFactor(Shared, factor);
        AssertFactor(21, factor);
    }

    [Fact]
    public async Task A_restore_of_all_removals_raises_a_shard_that_fell_before_it_was_removed()
    {
        await AddAsync(1, Factors(3, 3));
        await AddAsync(2, Factors(1, 1));
        await _peer.UnpinAsync(1);
        await _peer.UnpinAsync(2);

        await _peer.Get<PinRestorer>().RestoreAsync(PinScope.All, HistoryTtl, default).ToListAsync();

        AssertFactor(Shared, 3);
        AssertFactor(22, 1);
    }

    [Fact]
    public async Task A_shared_shard_falls_when_the_stronger_file_expires()
    {
        await AddAsync(1, Factors(3, 3) with { ExpireAt = GoTime.FromUnix(_peer.Clock.Start.AddHours(1).ToUnixTimeSeconds()) });
        await AddAsync(2, Factors(1, 1));
        _peer.Clock.Advance(TimeSpan.FromHours(2));
        _peer.HaveFreeSpace(0, 1, 2);

        await _peer.Create<PinExpirer>().StepAsync(new JobKey(JobKind.Expiry), default, default);

        Assert.Null(_peer.State.Find(Cid(1)));
        AssertFactor(Shared, 1);
        Assert.False(_peer.State.Find(Cid(Shared))!.Options.HasExpiry);
    }

    [Fact]
    public async Task A_change_of_a_root_lowers_a_shared_shard_no_further_than_the_other_file()
    {
        await AddAsync(1, Factors(3, 3));
        await AddAsync(2, Factors(2, 2));

        V1.EditPinRequest edit = new() { Cid = Cid(1).ToByteString(), Options = Factors(1, 1).ToMessage() };
        edit.Fields.Add([Field.ReplicationFactorMin, Field.ReplicationFactorMax]);
        await new PinEditor(_peer.Operations).EditAsync(PinScope.All, edit, default);

        AssertFactor(21, 1);
        AssertFactor(Shared, 2);
    }

    [Theory]
    [InlineData(null)]
    [InlineData(1)]
    [InlineData(2)]
    public async Task An_add_writes_its_parts_again_with_the_root_so_that_a_concurrent_removal_covers_none(int? earlierFile)
    {
        if (earlierFile is { } file)
            await AddAsync(file, Factors(1, 1));
        ulong beforeRoot = 0;

        await AddAsync(1, Factors(1, 1), beforeRoot: () => Task.FromResult(beforeRoot = _peer.State.Totals.Sequence));

        Assert.All([Shared, 21, 11], part => Assert.True(_peer.State.LastChangeOf(Cid(part)) > beforeRoot));
        Assert.Empty(_peer.State.Find(Cid(Shared))!.Options.Metadata ?? Metadata.Empty);
    }

    [Fact]
    public async Task An_add_raises_a_shard_that_was_lowered_before_its_root_came()
    {
        await AddAsync(2, Factors(1, 1));
        await AddAsync(1, Factors(3, 3), beforeRoot: () => _peer.PinAsync(Request(2)));
        AssertFactor(Shared, 3);
    }

    [Fact]
    public async Task A_shared_shard_keeps_its_factor_while_another_list_is_unreadable()
    {
        await AddAsync(1, Factors(3, 3));
        await AddAsync(2, Factors(1, 1));
        await _peer.ForceAsync(Request(3, Factors(3, 3)) with { Type = PinType.Meta, Reference = Cid(13) });

        await _peer.UnpinAsync(1);

        AssertFactor(Shared, 3);
    }

    [Fact]
    public async Task An_update_copies_the_options_of_a_sharded_file_to_a_new_version_of_either_kind()
    {
        await AddAsync(1, Factors(2, 2) with { Name = "data" });
        await AddAsync(2, Factors(1, 1));

        var sharded = await _peer.PinAsync(Request(2, new PinOptions { PinUpdate = Cid(1) }));
        var whole = await _peer.PinAsync(Request(3, new PinOptions { PinUpdate = Cid(1), Name = "whole" }));

        Assert.Equal((PinType.Meta, "data", Cid(12)), (sharded.Type, sharded.Options.Name, sharded.Reference));
        Assert.Equal((PinType.Data, "whole", PinDepth.Recursive), (whole.Type, whole.Options.Name, whole.MaxDepth));
        AssertFactor(22, 2);
        AssertFactor(3, 2);
    }

    [Fact]
    public async Task Storing_a_file_the_other_way_is_rejected_with_advice()
    {
        await AddAsync(1, Factors(1, 1));
        await _peer.PinAsync(Request(2));
        var request = new PinningRequest { Id = _peer.Operations.Requests.CreateId(), Cid = Cid(1) };

        var upload = await Assert.ThrowsAsync<ClusterException>(() => UploadAsync(Request(1)));
        var requested = await Assert.ThrowsAsync<ClusterException>(
            () => _peer.Get<PinningRequestOperations>().AddAsync(PinScope.All, request, default).AsTask());
        var sharded = await Assert.ThrowsAsync<ClusterException>(() => AddAsync(2, Factors(1, 1)));

        Assert.All([upload, requested], error => Assert.Contains("is already stored in shards. Add it again with --shard", error.Message));
        Assert.Contains("is already stored whole", sharded.Message);
    }

    [Fact]
    public async Task A_restore_finds_the_shards_of_a_list_with_two_levels()
    {
        await AddAsync(1, Factors(1, 1));
        _peer.Daemon.Dags[Cid(11)] = [Cid(41), Cid(42)];
        _peer.Daemon.Dags[Cid(41)] = [Cid(Shared)];
        _peer.Daemon.Dags[Cid(42)] = [Cid(21)];
        await _peer.UnpinAsync(1);

        await _peer.Get<PinRestorer>().RestoreAsync(PinScope.All, Cid(1), default);

        // The two lower blocks of the list have got pins too.
        Assert.Equal(6UL, _peer.State.Totals.Count);
    }

    [Fact]
    public void A_file_is_degraded_if_a_healthy_shard_has_fewer_copies_than_the_file_needs()
    {
        var shard = new V1.CountedPin { Health = V1.PinHealth.Healthy, Good = 1, Needed = 1 };
        var file = ShardedCopies.Count(Request(1, Factors(2, 2)), [Cid(Shared)], [shard]);
        Assert.Equal((V1.PinHealth.Degraded, 1, 2), (file.Health, file.Good, file.Needed));
    }

    private void AssertFactor(int number, int factor)
    {
        var pin = Assert.IsType<Pin>(_peer.State.Find(Cid(number)));
        Assert.Equal((new(factor, factor), Math.Max(0, factor)), (pin.Options.Replication, pin.Allocations!.Count));
    }

    /// <summary>Commits the pins of a sharded add in the order of the gateway.</summary>
    private async Task AddAsync(int file, PinOptions options, Func<Task>? beforeRoot = null)
    {
        _peer.Daemon.Dags[Cid(10 + file)] = [Cid(Shared), Cid(20 + file)];
        foreach (var shard in (int[])[Shared, 20 + file])
            await UploadAsync(Request(shard, options) with { Type = PinType.Shard, MaxDepth = 1 });
        var direct = options with { Mode = PinMode.Direct };
        var onAllPeers = direct with { Replication = ReplicationFactors.AllPeers };
        await UploadAsync(Request(10 + file, onAllPeers) with { Type = PinType.ClusterDag, Reference = Cid(file) });
        await (beforeRoot?.Invoke() ?? Task.CompletedTask);
        await UploadAsync(Request(file, direct) with { Type = PinType.Meta, Reference = Cid(10 + file) });
    }

    private async Task UploadAsync(Pin pin) =>
        await _peer.Operations.WriteAsync(PinScope.All, await _peer.Operations.PlanPinAsync(PinScope.All, pin, 0, default), default);
}
