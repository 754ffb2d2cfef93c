using Cluster.Consensus.Events;
using Cluster.Consensus.Sites;
using Cluster.Consensus.Tests.Handover;
using Cluster.Consensus.Tests.Sites;
using Cluster.Consensus.Undo;
using Cluster.Pinset.SystemRecords;
using static Cluster.Consensus.Tests.Users.UserActions;

namespace Cluster.Consensus.Tests.Events;

/// <summary>Bob is replaced by a namesake, and the peer learns of his last changes only afterwards, as one does that was down.</summary>
public sealed class NamesakeEventTests : IAsyncLifetime
{
    private readonly TestPeer _peer = new();

    public async ValueTask InitializeAsync()
    {
        _peer.HaveFreeSpace(0, 1, 2);
        await _peer.ForceAsync(Alice.ToPin(), Bob.ToPin());
    }

    public ValueTask DisposeAsync() => _peer.DisposeAsync();

    [Theory]
    [InlineData(false, new[] { "pin.added new" })]
    [InlineData(true, new[] { "pin.removed old", "pin.failed failed", "pin.added new" })]
    public async Task A_new_user_sees_no_late_event_about_the_pins_of_a_namesake(bool adoptsPins, string[] expected)
    {
        await Bob.PinAsync(_peer, 1, new() { Name = "old" });
        await Bob.PinAsync(_peer, 2, new() { Name = "failed" });
        await ReplaceBobAsync(adoptsPins);

        await Bob.UnpinAsync(_peer, 1);
        await _peer.ForceUnpinAsync(2);
        await Bob.PinAsync(_peer, 1, new() { Name = "new" });

        Assert.Equal(expected, ReadEvents());
    }

    [Fact]
    public async Task A_pin_that_was_handed_over_belongs_to_the_user_who_had_the_name_then()
    {
        await Alice.PinAsync(_peer, 1, new() { Name = "for the first" });
        await _peer.HandOverAsync();
        await Alice.PinAsync(_peer, 2, new() { Name = "for the second" });
        var second = await ReplaceBobAsync() with { FollowsNamesake = true };
        await _peer.HandOverAsync();

        Assert.True(NamesakeRule.IsOfKnownNamesake(Bob.FindRequest(_peer, 1)!, second));
        Assert.False(NamesakeRule.IsOfKnownNamesake(Bob.FindRequest(_peer, 2)!, second));
        await Bob.UnpinAsync(_peer, 1);
        await Bob.UnpinAsync(_peer, 2);
        Assert.Equal(["pin.added for the second", "pin.removed for the second"], ReadEvents());
    }

    [Fact]
    public async Task A_new_user_sees_no_late_event_about_a_pin_that_was_handed_over_at_an_unknown_time()
    {
        await Bob.PinAsync(_peer, 1, new() { Name = "old" });
        await _peer.ForceAsync((Bob.FindRequest(_peer, 1)! with { IsHandedOver = true }).ToPin());
        _peer.Clock.Advance(TimeSpan.FromSeconds(2));
        await ReplaceBobAsync();

        await Bob.UnpinAsync(_peer, 1);

        Assert.Empty(ReadEvents());
    }

    [Fact]
    public async Task A_pin_that_a_restore_has_given_to_a_namesake_has_events_and_an_undo_like_any_other()
    {
        await Bob.PinAsync(_peer, 1, new() { Name = "adopted" });
        await Bob.UnpinAsync(_peer, 1);
        await _peer.ForceAsync((await ReplaceBobAsync() with { FollowsNamesake = true }).ToPin());

        await _peer.Get<PinRestorer>().RestoreAsync(PinScope.All.WithAdoption(true), TestPeer.Cid(1), default);
        await Bob.UnpinAsync(_peer, 1);
        await _peer.Get<PinRestorer>().RestoreAsync(Bob.GetScope(), TestPeer.Cid(1), default);

        Assert.Equal(["pin.added adopted", "pin.removed adopted", "pin.added adopted"], ReadEvents());
    }

    [Fact]
    public async Task A_new_user_sees_no_late_event_about_the_site_of_a_namesake()
    {
        await _peer.AddSiteAsync(owner: "bob");
        await _peer.PublishLiveAsync(1);
        await ReplaceBobAsync();

        await _peer.PublishLiveAsync(2);
        await _peer.Create<SiteObserver>().StepAsync(default);

        var published = Assert.Single(_peer.State.ReadEvents(EventFilter.Create(Bob.GetScope(), ["site"], default)));
        Assert.Equal(TestPeer.Cid(2).ToString(), published.Cid);
    }

    [Fact]
    public async Task A_user_without_a_namesake_sees_the_events_of_pins_that_are_older_than_the_account()
    {
        await Bob.PinAsync(_peer, 1, new() { Name = "restored" });
        _peer.Clock.Advance(TimeSpan.FromSeconds(1));
        await _peer.ForceAsync((Bob with { Created = _peer.Clock.GetUtcNow() }).ToPin());

        await Bob.UnpinAsync(_peer, 1);

        Assert.Equal(["pin.removed restored"], ReadEvents());
    }

    private async Task<User> ReplaceBobAsync(bool adoptsPins = false)
    {
        _peer.Clock.Advance(TimeSpan.FromMilliseconds(100));
        var namesake = Bob with { Created = _peer.Clock.GetUtcNow(), AdoptsPins = adoptsPins };
        await _peer.ForceAsync(new UserRemoval(Bob.Name, Bob.Created, namesake.Created).ToPin(), namesake.ToPin());
        return namesake;
    }

    private IEnumerable<string> ReadEvents() =>
        _peer.State.ReadEvents(EventFilter.Create(Bob.GetScope(), [], default)).Select(static each => $"{each.Type} {each.Name}");
}
