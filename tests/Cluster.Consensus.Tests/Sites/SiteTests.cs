using System.Text;
using Cluster.Consensus.Events;
using Cluster.Consensus.Figures;
using Cluster.Consensus.Pinning;
using Cluster.Consensus.Replication;
using Cluster.Consensus.Serving;
using Cluster.Consensus.Sites;
using Cluster.Consensus.Tests.CrdtReplication;
using Cluster.Consensus.Tests.Events;
using Cluster.Consensus.Users;
using Cluster.Contracts;
using Cluster.Model;
using Cluster.Pinset;
using Cluster.Pinset.SystemRecords;
using Ipld;
using static Cluster.Consensus.Tests.Users.UserActions;

namespace Cluster.Consensus.Tests.Sites;

public sealed class SiteTests : IAsyncLifetime
{
    private readonly TestPeer _peer = new();

    private PinOptions UploadOptions =>
        TestPeer.Factors(2, 2) with { ExpireAt = GoTime.FromDateTimeOffset(_peer.Clock.GetUtcNow().AddDays(1)) };

    public async ValueTask InitializeAsync() => await _peer.ForceAsync((Alice with { MaxBytes = 1000, MaxPins = 1 }).ToPin(), Bob.ToPin());

    public async ValueTask DisposeAsync() => await _peer.DisposeAsync();

    [Fact]
    public async Task Readers_get_the_old_version_until_the_new_one_has_its_copies()
    {
        await _peer.AddSiteAsync(host: "docs.example.org");
        Assert.Equal(new ServedSite("docs", null) { HasWebStyle = true }, _peer.Get<IServedNames>().FindByHost("docs.example.org"));
        await _peer.PublishLiveAsync(1);
        await _peer.PublishAsync(2);
        _peer.Copies.States[_peer.State.Find(TestPeer.Cid(2))!.Allocations![1]] = CopyState.Waiting;
        await _peer.PromoteAsync();
        Assert.Equal(1, _peer.GetServed());

        _peer.Copies.States.Clear();
        await _peer.PromoteAsync();
        Assert.Equal(2, _peer.GetServed());
    }

    [Fact]
    public async Task A_version_becomes_live_although_the_accepting_peer_has_forgotten_it()
    {
        await _peer.AddSiteAsync();
        await _peer.PublishAsync(1);
        var restarted = _peer.Create<PromotionWorker>();
        await restarted.StepAsync(default);
        _peer.Clock.Advance(TimeSpan.FromMinutes(1));
        await restarted.StepAsync(default);
        Assert.Equal(1, _peer.GetServed());
    }

    [Fact]
    public async Task A_rollback_is_a_new_version_with_earlier_content()
    {
        await _peer.AddSiteAsync();
        await _peer.PublishLiveAsync(1);
        await AssertFailsAsync(ClusterErrorKind.FailedPrecondition, "no earlier version", _peer.RollBackAsync());
        await _peer.PublishLiveAsync(2, 3);
        var second = _peer.GetVersions()[1];
        Assert.Equal(second.Number, (await _peer.RollBackAsync()).RestoredNumber);
        await _peer.RollBackAsync($"{_peer.GetVersions()[^1].Number}");
        await _peer.PromoteAsync();
        Assert.Equal([1, 2, 3, 2, 1], _peer.GetContents());
        Assert.Equal(1, _peer.GetServed());
        await AssertFailsAsync(ClusterErrorKind.NotFound, "no version 6", _peer.RollBackAsync("6"));
    }

    [Fact]
    public async Task Old_versions_go_after_a_grace_and_leave_the_pins_of_others()
    {
        await _peer.AddSiteAsync(keep: 2);
        await _peer.PublishLiveAsync(1, 2, 3, 4, 5);
        await _peer.PinAsync(TestPeer.Request(1));
        await Bob.PinAsync(_peer, 2);
        await _peer.Get<PruningWorker>().StepAsync(default);
        Assert.Equal(5, _peer.GetVersions().Length);

        await _peer.PruneAsync();
        Assert.Equal([5, 4], _peer.GetContents());
        Assert.Equal([1, 2, 4, 5], _peer.GetPinned());
        Assert.Equal(2, await _peer.Get<SiteAdministration>().DeleteAsync(PinScope.All, "docs", default));
        Assert.Equal([1, 2], _peer.GetPinned());
        Assert.Equal(1, _peer.State.Requests.Totals.Requests);
    }

    [Fact]
    public async Task A_full_site_rejects_versions_until_the_burst_is_pruned()
    {
        await _peer.AddSiteAsync();
        for (var i = 0; i < VersionRule.MaxVersions; i++)
            await _peer.PublishAsync(i);
        await AssertFailsAsync(ClusterErrorKind.FailedPrecondition, "at most 100 versions", _peer.PublishAsync(100));
        await _peer.PromoteAsync();
        await _peer.Get<PruningWorker>().StepAsync(default);
        await _peer.PublishLiveAsync(100);
        Assert.Equal(Enumerable.Range(70, 31).Reverse(), _peer.GetContents());
    }

    [Fact]
    public async Task An_owner_pays_for_versions_and_cannot_unpin_them()
    {
        await _peer.AddSiteAsync("alice", keep: 1);
        await UploadAndPublishAsync(1, 400);
        await UploadAndPublishAsync(2, 600);
        Assert.Equal(new OwnerUsage(0, 1000), _peer.State.Owners.GetUsage("alice"));
        const string Advice = "1.0 kB of 1.0 kB: drop old versions with 'sites drop', or ask an administrator";
        await AssertFailsAsync(ClusterErrorKind.Denied, Advice, _peer.PublishAsync(3, Alice.GetScope()));
        await AssertFailsAsync(ClusterErrorKind.FailedPrecondition, "a version of the site docs", Alice.UnpinAsync(_peer, 2));
        var served = _peer.GetVersions()[0].Id.ToString();
        var publisher = _peer.Get<SitePublisher>();
        await AssertFailsAsync(ClusterErrorKind.NotFound, "", _peer.GetRequests().RemoveAsync(Alice.GetScope(), served, default).AsTask());
        await AssertFailsAsync(
            ClusterErrorKind.FailedPrecondition, "is live", publisher.DeleteAsync(Alice.GetScope(), "docs", served, default));

        // A rollback needs no further quota.
        await publisher.RollBackAsync(Alice.GetScope(), "docs", "", default);
        await _peer.PromoteAsync();
        await publisher.DeleteAsync(Alice.GetScope(), "docs", served, default);
        await _peer.PruneAsync();
        Assert.Equal(new OwnerUsage(0, 400), _peer.State.Owners.GetUsage("alice"));
        Assert.Equal([1], _peer.GetPinned());

        async Task UploadAndPublishAsync(int content, long bytes)
        {
            await Alice.UploadAsync(_peer, content, bytes, UploadOptions);
            await _peer.PublishAsync(content, Alice.GetScope(), endsUpload: true);
            await _peer.PromoteAsync();
        }
    }

    [Fact]
    public async Task A_user_reaches_only_its_own_site_and_changes_no_settings()
    {
        await AssertFailsAsync(ClusterErrorKind.FailedPrecondition, "and carol is not", _peer.AddSiteAsync("carol"));
        await _peer.AddSiteAsync("alice");
        await AssertFailsAsync(ClusterErrorKind.NotFound, "bob owns no site", _peer.PublishAsync(1, Bob.GetScope()));
        var sites = _peer.Get<SiteAdministration>();
        var change = sites.UpdateAsync(Alice.GetScope(), new() { Name = "docs", Keep = 50 }, default);
        await AssertFailsAsync(ClusterErrorKind.Denied, "only administrators", change);
        await AssertFailsAsync(ClusterErrorKind.Denied, "", sites.DeleteAsync(Alice.GetScope(), "docs", default));
        await AssertFailsAsync(
            ClusterErrorKind.FailedPrecondition,
            "owns the site docs",
            _peer.Get<UserAdministration>().DeleteUserAsync(null, new() { Name = "alice", Unpin = true }, default));
    }

    [Fact]
    public async Task Names_and_hosts_are_unique_and_a_following_site_takes_no_publication()
    {
        await _peer.AddSiteAsync(host: "a.org");
        await AssertFailsAsync(ClusterErrorKind.AlreadyExists, "docs exists", _peer.AddSiteAsync());
        await AssertFailsAsync(ClusterErrorKind.AlreadyExists, "host of the site docs", _peer.AddSiteAsync(name: "blog", host: "A.org"));
        var site = await _peer.Get<SiteAdministration>().UpdateAsync(PinScope.All, new() { Name = "docs", Follow = "b.org" }, default);
        await AssertFailsAsync(ClusterErrorKind.FailedPrecondition, "from /ipns/b.org", _peer.PublishAsync(1));
        await _peer.Get<SitePublisher>().AddVersionAsync(PinScope.All, site, TestPeer.Cid(1), default);
        Assert.Equal([1], _peer.GetContents());
    }

    [Theory]
    [InlineData(true, false)]
    [InlineData(false, true)]
    public async Task Publishing_ends_the_pin_of_an_upload_but_no_lasting_one(bool expires, bool stays)
    {
        await _peer.AddSiteAsync(keep: 1);
        await _peer.PinAsync(TestPeer.Request(1, expires ? UploadOptions : null));
        await _peer.PublishAsync(1, endsUpload: true);
        await _peer.PublishLiveAsync(2);
        await _peer.PruneAsync();
        Assert.Equal(stays, _peer.State.Contains(TestPeer.Cid(1)));
    }

    [Fact]
    public async Task A_version_outlives_the_expiry_of_other_claims_on_its_content()
    {
        await _peer.AddSiteAsync("bob");
        await _peer.PublishLiveAsync(1);
        await Bob.PinAsync(_peer, 1, UploadOptions);
        await _peer.PinAsync(TestPeer.Request(1, UploadOptions));
        _peer.Clock.Advance(TimeSpan.FromDays(2));
        await _peer.Get<RequestExpirer>().StepAsync(default);
        await _peer.Consensus.CommitAsync([StateOperation.Expire(TestPeer.Cid(1), GoTime.Now(_peer.Clock))], default);
        await _peer.PruneAsync();
        Assert.Null(Bob.FindRequest(_peer, 1));
        Assert.Equal(1, _peer.GetServed());
    }

    [Fact]
    public async Task An_unpinned_version_fails_and_the_previous_one_is_served_until_it_returns()
    {
        await _peer.AddSiteAsync("alice", keep: 1);
        await _peer.PublishLiveAsync(1, 2);
        await _peer.Create<SiteObserver>().StepAsync(default);
        await _peer.ForceUnpinAsync(2);
        await _peer.PruneAsync();
        Assert.Contains("unpinned by an administrator", _peer.GetVersions()[0].Failure);
        Assert.Equal(1, _peer.GetServed());

        // Each observer stands for a restart.
        await _peer.Create<SiteObserver>().StepAsync(default);
        await _peer.PinAsync(TestPeer.Request(2));
        await _peer.Create<SiteObserver>().StepAsync(default);
        Assert.Equal(2, _peer.GetServed());
        (string, string)[] expected =
            [("site.published", Text(1)), ("site.published", Text(2)), ("site.failed", Text(2)), ("site.published", Text(2))];
        Assert.Equal(expected, ReadEvents(null));
        Assert.Equal(expected, ReadEvents("alice"));
        Assert.Empty(ReadEvents("bob"));

        static string Text(int content) => TestPeer.Cid(content).ToString();
    }

    [Fact]
    public async Task Served_content_is_unpinned_only_by_force_and_the_site_then_is_a_problem()
    {
        await _peer.AddSiteAsync();
        Assert.Empty(UnservedSites.List(_peer.State.Sites.Current));
        await _peer.PublishLiveAsync(1, 2);
        await _peer.PinAsync(TestPeer.Request(2));

        // The first unpin ends only the administrator's own claim.
        await _peer.UnpinAsync(2);
        await AssertFailsAsync(ClusterErrorKind.FailedPrecondition, "site docs, which would fall back", _peer.UnpinAsync(2));
        await _peer.UnpinAsync(1);
        await AssertFailsAsync(ClusterErrorKind.FailedPrecondition, "site docs, which would go offline", _peer.UnpinAsync(2));
        await _peer.PinAsync(TestPeer.Request(2));
        await _peer.GetRequests().RemoveAsync(PinScope.All, TestPeer.Cid(2).ToString(), default);
        Assert.Empty(UnservedSites.List(_peer.State.Sites.Current));

        await _peer.ForceUnpinAsync(2);
        Assert.Contains("unpinned by an administrator", Assert.Single(UnservedSites.List(_peer.State.Sites.Current)).Reason);
        await _peer.PublishLiveAsync(2);
        Assert.Empty(UnservedSites.List(_peer.State.Sites.Current));
        await _peer.Get<DenialAdministration>().AddAsync(PinScope.All, TestPeer.Cid(2), "", default);
        Assert.Contains("is denied", Assert.Single(UnservedSites.List(_peer.State.Sites.Current)).Reason);
    }

    [Fact]
    public async Task A_version_without_copies_fails_after_a_day_and_is_dropped_an_hour_later()
    {
        await _peer.AddSiteAsync(keep: 1);
        await _peer.PublishLiveAsync(1);
        await _peer.PublishAsync(2);
        _peer.Clock.Advance(VersionRule.WaitTimeout + TimeSpan.FromSeconds(1));
        await _peer.PromoteAsync();
        await _peer.PruneAsync();
        await _peer.Get<SiteObserver>().StepAsync(default);
        Assert.Equal([2, 1], _peer.GetContents());
        Assert.Equal(("site.failed", TestPeer.Cid(2).ToString()), ReadEvents(null)[^1]);

        // The local clock alone does not end it.
        _peer.Clock.Advance(TimeSpan.FromHours(1));
        _peer.ClockLead = TimeSpan.FromHours(1);
        await _peer.PruneAsync();
        Assert.Equal([1, 2], _peer.GetPinned());
        _peer.ClockLead = TimeSpan.Zero;
        await _peer.PruneAsync();
        Assert.Equal([1], _peer.GetPinned());
        Assert.Equal(1, _peer.GetServed());
    }

    [Fact]
    public async Task A_version_fails_if_an_older_peer_removes_its_request()
    {
        await _peer.AddSiteAsync();
        await _peer.PublishLiveAsync(1, 2);
        await _peer.Consensus.CommitAsync([StateOperation.Remove(_peer.GetVersions()[0].Id.ToEntryCid())], default);
        Assert.Equal(SiteVersion.RequestRemoved, _peer.GetVersions()[0].Failure);
        Assert.Equal(1, _peer.GetServed());
    }

    [Fact]
    public async Task Sites_and_denials_survive_a_restart_and_an_export_and_are_no_pins()
    {
        await _peer.AddSiteAsync("alice", host: "a.org");
        await _peer.PublishLiveAsync(1, 2);
        await _peer.PublishAsync(3);
        await _peer.ForceUnpinAsync(2);
        await _peer.Get<DenialAdministration>().AddAsync(PinScope.All, TestPeer.Cid(9), "ticket", default);
        Assert.Equal([1, 3], _peer.GetPinned());

        await using var other = new TestPeer();
        await other.AddSiteAsync(name: "replaced");
        await other.Consensus.ImportAsync(new MemoryStream(Encoding.UTF8.GetBytes(CrdtTestPeer.Export(_peer.State))), new(), default);
        foreach (var catalog in new[] { PinStore.Open(_peer.Database).Sites.Current, other.State.Sites.Current })
        {
            Assert.Same(Assert.Single(catalog.Sites), catalog.FindByHost("a.org"));
            Assert.Equal(_peer.GetVersions(), catalog.GetVersions(catalog.Sites[0].Id));
            Assert.Equal("ticket", catalog.FindDenial(TestPeer.Cid(9))!.Reason);
        }
    }

    [Fact]
    public async Task A_denied_hash_gets_no_new_pin_from_any_user_but_its_pin_stays()
    {
        var denials = _peer.Get<DenialAdministration>();
        await _peer.AddSiteAsync();
        await Bob.PinAsync(_peer, 1);
        await denials.AddAsync(PinScope.All, Cid.CreateV1(Multicodec.DagPb, TestPeer.Cid(1).Multihash), "", default);
        await denials.AddAsync(PinScope.All, TestPeer.Cid(2), "", default);
        Assert.True(_peer.Get<IDenials>().IsDenied(TestPeer.Cid(1)));
        await AssertFailsAsync(ClusterErrorKind.Denied, "has denied", Alice.PinAsync(_peer, 1));
        await AssertFailsAsync(ClusterErrorKind.Denied, "has denied", _peer.PublishAsync(1));
        await AssertFailsAsync(ClusterErrorKind.Denied, "has denied", _peer.PinAsync(TestPeer.Request(2)));
        await AssertFailsAsync(ClusterErrorKind.Denied, "has denied", Alice.UploadAsync(_peer, 2, 10));
        Assert.Equal([1], _peer.GetPinned());

        // The refusals have reserved nothing of Alice's one pin.
        await Bob.UnpinAsync(_peer, 1);
        await denials.RemoveAsync(PinScope.All, TestPeer.Cid(2), default);
        await Alice.PinAsync(_peer, 2);
        Assert.Equal([2], _peer.GetPinned());
        await AssertFailsAsync(ClusterErrorKind.NotFound, "not denied", denials.RemoveAsync(PinScope.All, TestPeer.Cid(2), default));
    }

    [Fact]
    public async Task The_numbers_of_sites_and_denials_are_limited()
    {
        var now = DateTimeOffset.UnixEpoch;
        var denials = _peer.Get<DenialAdministration>();
        await _peer.ForceAsync([.. Enumerable.Range(0, 1000).Select(i => new Site(Guid.NewGuid(), $"s{i}", now).ToPin())]);
        await _peer.ForceAsync([.. Enumerable.Range(0, 10_000).Select(i => new DeniedCid(TestPeer.Cid(i), "", "", now).ToPin())]);
        await AssertFailsAsync(ClusterErrorKind.FailedPrecondition, "at most 1000 sites", _peer.AddSiteAsync());
        await AssertFailsAsync(ClusterErrorKind.FailedPrecondition, "10000", denials.AddAsync(PinScope.All, TestPeer.Cid(-1), "", default));
        await AssertFailsAsync(ClusterErrorKind.InvalidArgument, "200", denials.AddAsync(PinScope.All, TestPeer.Cid(1), "a\nb", default));
        Assert.Equal("again", (await denials.AddAsync(PinScope.All, TestPeer.Cid(1), "again", default)).Reason);
    }

    private List<(string Type, string Cid)> ReadEvents(string? owner) =>
        _peer.State.ReadEvents(new EventFilter(EventTypes.Select(["site"]), owner)).FindAll(each => each.Type != EventTypes.Reset)
            .ConvertAll(each => (each.Type, each.Cid));
}
