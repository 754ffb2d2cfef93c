using Cluster.Consensus.Replication;
using Cluster.Consensus.Tests.Handover;
using Cluster.Consensus.Tests.Sites;
using Cluster.Consensus.Users;
using Cluster.Model.PinningService;
using Cluster.Pinset.SystemRecords;
using static Cluster.Consensus.Tests.TestPeer;
using static Cluster.Consensus.Tests.Users.UserActions;
using Api = Cluster.Contracts.Api.V1;

namespace Cluster.Consensus.Tests.Users;

/// <summary>A removed Alice leaves more than her pins, and none of it may pass to the next user with that name.</summary>
public sealed class NamesakeTests : IAsyncLifetime
{
    private readonly TestPeer _peer = new();

    private UserAdministration Users => _peer.Get<UserAdministration>();

    public async ValueTask InitializeAsync()
    {
        _peer.HaveFreeSpace(0, 1, 2);
        await _peer.ForceAsync(Alice.ToPin(), Bob.ToPin());
    }

    public ValueTask DisposeAsync() => _peer.DisposeAsync();

    [Theory]
    [InlineData("bob", 700)]
    [InlineData("", 0)]
    public async Task The_versions_of_a_site_that_was_given_away_pass_to_its_owner(string owner, long bytesOfBob)
    {
        await GiveSiteAwayAsync(owner);

        var removed = await Users.DeleteUserAsync(null, new() { Name = "alice" }, default);

        Assert.Equal((1, default, bytesOfBob), (removed.PassedSiteVersions, GetUsage("alice"), GetUsage("bob").Bytes));
        Assert.Equal((owner, 1), (Assert.Single(_peer.State.GetKeepers(1)).Owner, _peer.GetServed()));
        Assert.Equal(0, (await AddAliceAsync()).UsedBytes);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Versions_that_an_earlier_release_has_left_are_listed_and_pass_on_with_a_removal_or_a_namesake(bool isRemovedAgain)
    {
        await GiveSiteAwayAsync("bob");
        await RemoveOnlyTheRecordAsync();
        Assert.True(Assert.Single(UsageReader.ListRemoved(_peer.State)) is { Name: "alice", UsedPins: 0, UsedBytes: 700 });

        if (isRemovedAgain)
            Assert.Equal(1, (await Users.DeleteUserAsync(null, new() { Name = "alice", Unpin = true }, default)).PassedSiteVersions);

        Assert.Equal((0, 700), ((await AddAliceAsync()).UsedBytes, GetUsage("bob").Bytes));
    }

    [Fact]
    public async Task A_site_that_another_peer_has_given_to_the_removed_user_is_listed_and_can_be_handed_over()
    {
        await _peer.AddSiteAsync("alice");
        await RemoveOnlyTheRecordAsync();

        Assert.Equal("alice", Assert.Single(UsageReader.ListRemoved(_peer.State)).Name);
        await AssertFailsAsync(ClusterErrorKind.FailedPrecondition, "such as docs", AddAliceAsync());

        Assert.Equal(["docs"], (await _peer.HandOverAsync()).Sites);
        await AddAliceAsync();
    }

    [Fact]
    public async Task A_replaced_version_keeps_the_name_taken_until_it_is_unpinned()
    {
        await Alice.UploadAsync(_peer, 1, 700);
        await Alice.PinAsync(_peer, 2, new() { PinUpdate = Cid(1) });
        await Alice.UnpinAsync(_peer, 1);
        await _peer.Consensus.CommitAsync([StateOperation.Remove(Alice.FindRequest(_peer, 2)!.Id.ToEntryCid())], default);
        await RemoveOnlyTheRecordAsync();
        await AssertFailsAsync(ClusterErrorKind.FailedPrecondition, "earlier versions", AddAliceAsync());

        Assert.Equal(0, (await Users.DeleteUserAsync(null, new() { Name = "alice", Unpin = true }, default)).RemovedPins);

        Assert.Equal((0, false), ((await AddAliceAsync()).UsedBytes, _peer.State.Contains(Cid(1))));
    }

    [Fact]
    public async Task An_unfinished_upload_that_has_outlasted_the_removal_is_discarded()
    {
        var piece = Request(1, new() { Metadata = UploadPiece.CreateMark(700) });
        var write = _peer.Operations.Owned.PlanHidden("alice", PinningRequestId.Create(1), piece, UploadPiece.GetParent("alice", "x"), 700);
        await _peer.Operations.WriteAsync(Alice.GetScope(), write, default);
        await RemoveOnlyTheRecordAsync();
        Assert.Equal(700, GetUsage("alice").Bytes);

        Assert.Equal((0, false), ((await AddAliceAsync()).UsedBytes, _peer.State.Contains(Cid(1))));
    }

    private OwnerUsage GetUsage(string name) => _peer.State.Owners.GetUsage(name);

    private Task<Api.User> AddAliceAsync() => Users.CreateUserAsync(null, new() { Name = "alice" }, default);

    private async Task RemoveOnlyTheRecordAsync() => await _peer.Consensus.CommitAsync([StateOperation.Remove(Alice.ToPin().Cid)], default);

    private async Task GiveSiteAwayAsync(string owner)
    {
        var site = await _peer.AddSiteAsync("alice");
        await Alice.UploadAsync(_peer, 1, 700, Factors(2, 2));
        await _peer.PublishLiveAsync(1);
        await Alice.UnpinAsync(_peer, 1);
        await _peer.ForceAsync((site with { Owner = owner }).ToPin());
    }
}
