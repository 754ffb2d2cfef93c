using Cluster.Consensus.Undo;
using Cluster.Model.PinningService;
using Cluster.Pinset.SystemRecords;
using static Cluster.Consensus.Tests.Users.UserActions;

namespace Cluster.Consensus.Tests.Users;

/// <summary>Alice has pinned content 1 by its CID. Only as long as that is a first fetch may it pause, or fail without an alarm.</summary>
public sealed class FirstFetchTests : IAsyncLifetime
{
    private readonly TestPeer _peer = new();

    private bool IsFirstFetch
    {
        get
        {
            using var snapshot = _peer.State.CreateSnapshot();
            return snapshot.Owned.IsFirstFetch(TestPeer.Cid(1));
        }
    }

    public async ValueTask InitializeAsync()
    {
        await _peer.ForceAsync(Alice.ToPin(), Bob.ToPin());
        await Alice.PinAsync(_peer, 1);
    }

    public async ValueTask DisposeAsync() => await _peer.DisposeAsync();

    [Fact]
    public async Task A_fetch_stays_the_first_one_when_it_is_renamed_or_another_user_joins()
    {
        Assert.True(IsFirstFetch);
        _peer.Clock.Advance(TimeSpan.FromHours(1));
        await Alice.PinAsync(_peer, 1, new() { Name = "renamed" });
        await Bob.PinAsync(_peer, 1);
        Assert.True(IsFirstFetch);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task An_upload_by_any_user_ends_it(bool isOwner)
    {
        await (isOwner ? Alice : Bob).UploadAsync(_peer, 1, 100);
        Assert.False(IsFirstFetch);
    }

    [Fact]
    public async Task A_pin_of_an_administrator_ends_it()
    {
        await _peer.Operations.PinAsync(PinScope.All, TestPeer.Request(1), default);
        Assert.False(IsFirstFetch);
    }

    [Theory]
    [InlineData(SizeQueue.None, 100)]
    [InlineData(SizeQueue.Unmeasured, 0)]
    public async Task A_whole_copy_ends_it_for_good(SizeQueue next, long size)
    {
        _peer.State.Owners.Record(SizeQueue.Fetching, [(Alice.FindRequest(_peer, 1)!, size, next)]);
        await Alice.PinAsync(_peer, 1, new() { Name = "again" });
        await Bob.PinAsync(_peer, 1);
        Assert.False(IsFirstFetch);
    }

    [Fact]
    public async Task A_request_that_returns_in_the_name_of_its_owner_is_none()
    {
        var request = Alice.FindRequest(_peer, 1)!;
        await Bob.PinAsync(_peer, 1);
        await Alice.UnpinAsync(_peer, 1);
        await _peer.ForceAsync((request with { Id = new PinningRequestIds(_peer.Clock).Next() }).ToPin() with { Author = Alice.Name });
        Assert.True(IsFirstFetch);
        await _peer.ForceAsync(request.ToPin() with { Author = Alice.Name });
        Assert.False(IsFirstFetch);
    }

    [Fact]
    public async Task Pinning_again_does_not_hide_that_a_silent_peer_may_have_a_copy()
    {
        var silentSince = _peer.Clock.GetUtcNow().ToUnixTimeSeconds() + 1;
        _peer.Clock.Advance(TimeSpan.FromHours(1));
        await Alice.PinAsync(_peer, 1, new() { Name = "again" });
        using var snapshot = _peer.State.CreateSnapshot();
        Assert.True(snapshot.Owned.MayHaveHadCopy(TestPeer.Cid(1), silentSince));
        Assert.False(snapshot.Owned.MayHaveHadCopy(TestPeer.Cid(1), silentSince - 60));
    }

    [Fact]
    public async Task A_request_that_is_restored_at_once_is_none()
    {
        await Alice.UnpinAsync(_peer, 1);
        await _peer.Get<PinRestorer>().RestoreAsync(PinScope.All, TestPeer.Cid(1), default);
        await Alice.PinAsync(_peer, 1, new() { Name = "renamed" });
        Assert.False(IsFirstFetch);
    }

    [Fact]
    public async Task An_imported_request_is_none()
    {
        var export = CrdtReplication.CrdtTestPeer.Export(_peer.State);
        await _peer.Consensus.ImportAsync(new MemoryStream(System.Text.Encoding.UTF8.GetBytes(export)), new(), default);
        Assert.NotNull(Alice.FindRequest(_peer, 1));
        Assert.False(IsFirstFetch);
    }

    [Fact]
    public void A_request_in_the_queue_of_an_earlier_release_is_none()
    {
        // Moving a request writes its row without the mark, as those releases did.
        var request = Alice.FindRequest(_peer, 1)!;
        _peer.State.Owners.Record(SizeQueue.Fetching, [(request, 0, SizeQueue.Unmeasured)]);
        _peer.State.Owners.Record(SizeQueue.Unmeasured, [(request, 0, SizeQueue.Fetching)]);
        Assert.False(IsFirstFetch);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task The_word_of_the_earlier_holders_makes_it_one_unless_it_was_restored(bool isRestored)
    {
        _peer.State.Owners.Record(SizeQueue.Fetching, [(Alice.FindRequest(_peer, 1)!, 0, SizeQueue.Unmeasured)]);
        if (isRestored)
        {
            await Alice.UnpinAsync(_peer, 1);
            await _peer.Get<PinRestorer>().RestoreAsync(PinScope.All, TestPeer.Cid(1), default);
        }

        _peer.State.Owners.MarkFirstFetches([TestPeer.Cid(1)]);
        Assert.Equal(!isRestored, IsFirstFetch);
    }
}
