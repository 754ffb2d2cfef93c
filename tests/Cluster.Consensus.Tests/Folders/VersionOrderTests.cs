using Cluster.Consensus.Folders;
using Cluster.Consensus.Pinning;
using Cluster.Consensus.Replication;
using Cluster.Contracts;
using Cluster.Pinset.SystemRecords;
using static Cluster.Consensus.Tests.Folders.FolderPeer;
using static Cluster.Consensus.Tests.Users.UserActions;

namespace Cluster.Consensus.Tests.Folders;

public sealed class VersionOrderTests : IAsyncLifetime
{
    private readonly FolderPeer _folders = new();

    public ValueTask InitializeAsync() => _folders.InitializeAsync();

    public ValueTask DisposeAsync() => _folders.DisposeAsync();

    [Theory]
    [InlineData("")]
    [InlineData("alice")]
    public async Task An_update_of_the_head_becomes_the_newest_version(string owner)
    {
        var folder = Docs with { Owner = owner };
        await _folders.AddAsync(folder, 1);
        await _folders.ChangeAsync(folder, 2);

        await _folders.Peer.Operations.WriteAsync(GetScope(folder), await PlanUpdateAsync(folder, 2, 3), default);

        var head = Assert.Single(_folders.GetHistory(folder).Heads);
        Assert.Equal((TestPeer.Cid(3), FolderVersionKind.Update, 3), (head.Cid, head.Kind, head.Number));
    }

    [Theory]
    [InlineData("")]
    [InlineData("alice")]
    public async Task An_update_that_a_change_overtakes_makes_no_second_head(string owner)
    {
        var folder = Docs with { Owner = owner };
        await _folders.AddAsync(folder, 1);
        await _folders.ChangeAsync(folder, 2);
        var update = await PlanUpdateAsync(folder, 2, 3);

        await _folders.ChangeAsync(folder, 4);
        await _folders.Peer.Operations.WriteAsync(GetScope(folder), update, default);

        Assert.Equal(TestPeer.Cid(4), Assert.Single(_folders.GetHistory(folder).Heads).Cid);
        Assert.Equal([1, 2, 3, 4], _folders.ListKept(owner));
    }

    [Theory]
    [InlineData("")]
    [InlineData("alice")]
    public async Task A_change_does_not_build_on_a_staged_pin(string owner)
    {
        var folder = Docs with { Owner = owner };
        await _folders.AddAsync(folder, 1);
        foreach (var number in (int[])[2, 3, 4])
            await _folders.ChangeAsync(folder, number);
        foreach (var version in _folders.GetHistory(folder).Versions.Take(2))
            await _folders.Peer.Consensus.CommitAsync([StateOperation.Remove(version.RecordCid)], default);

        var begun = await _folders.Peer.Get<ChangeStarter>().BeginAsync(GetScope(folder), new() { Folder = "docs", Id = "next" }, default);

        Assert.Equal((TestPeer.Cid(2), 2), (begun.Cid.ToCid(), begun.Head.Number));
    }

    [Fact]
    public async Task A_user_above_half_the_quota_can_merge_and_pays_for_what_both_sides_have_added()
    {
        var folder = Docs with { Owner = Alice.Name };
        await _folders.Peer.ForceAsync((Alice with { MaxBytes = 1000 }).ToPin());
        await _folders.AddAsync(folder, 1, bytes: 700);
        await _folders.DivergeAsync(folder, 2, 3, bytes: 50);

        await _folders.ChangeAsync(folder, 4, bytes: 10);

        Assert.Equal(FolderVersionKind.Merge, Assert.Single(_folders.GetHistory(folder).Heads).Kind);
        Assert.Equal(700 + 50 + 50 + 110, _folders.Peer.State.Owners.GetUsage(Alice.Name).Bytes);
    }

    [Fact]
    public async Task A_merge_is_no_way_around_the_quota()
    {
        var folder = Docs with { Owner = Alice.Name };
        await _folders.Peer.ForceAsync((Alice with { MaxBytes = 1000 }).ToPin());
        await _folders.AddAsync(folder, 1, bytes: 700);
        await _folders.DivergeAsync(folder, 2, 3, bytes: 50);

        await AssertFailsAsync(ClusterErrorKind.Denied, "quota", _folders.ChangeAsync(folder, 4, bytes: 250));
    }

    private Task<PlannedWrite> PlanUpdateAsync(FolderKey folder, int source, int target) => _folders.Peer.Operations
        .PlanPinAsync(GetScope(folder), TestPeer.Request(target, new() { PinUpdate = TestPeer.Cid(source) }), null, default).AsTask();
}
