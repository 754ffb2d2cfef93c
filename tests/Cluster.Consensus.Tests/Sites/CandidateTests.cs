using Cluster.Consensus.Serving;
using Cluster.Consensus.Sites;
using Cluster.Model;
using Cluster.Pinset.SystemRecords;
using Ipld;
using static Cluster.Consensus.Tests.Users.UserActions;
using Api = Cluster.Contracts.Api.V1;

namespace Cluster.Consensus.Tests.Sites;

/// <summary>The check of new versions, previews, and publications that change nothing.</summary>
public sealed class CandidateTests : IAsyncLifetime
{
    private const string BadRules = "/old /\n/admin/* 200! Role=admin";
    private const string Finding = "_redirects:2: the condition Role is not supported";

    private readonly TestPeer _peer = new();

    private SiteVersion Newest => _peer.GetVersions()[0];

    private Cid? Served => _peer.Get<IServedNames>().FindByName("docs")?.Root;

    public async ValueTask InitializeAsync()
    {
        await _peer.ForceAsync(Alice.ToPin());
        await _peer.AddSiteAsync(keep: 2);
        await _peer.PublishLiveAsync(1);
    }

    public async ValueTask DisposeAsync() => await _peer.DisposeAsync();

    [Fact]
    public async Task An_unusable_rule_rejects_a_version_and_readers_keep_the_old_one()
    {
        var root = _peer.Holders.AddSite(BadRules);
        await PublishAsync(new(root));
        var rejected = Describe(Newest);
        Assert.Equal((Api.SiteVersionState.Failed, Finding, ""), (rejected.State, Assert.Single(rejected.Errors), rejected.HostLabel));
        Assert.Equal(1, _peer.GetServed());
        await AssertFailsAsync(ClusterErrorKind.FailedPrecondition, "cannot be served", _peer.RollBackAsync($"{Newest.Number}"));

        await PublishAsync(new(root) { SkipsBadRules = true });
        Assert.Equal((root, Finding), (Served, Newest.Warnings));
    }

    [Fact]
    public async Task A_rollback_and_a_followed_name_only_warn_of_unusable_rules()
    {
        var root = _peer.Holders.AddSite(BadRules);
        await _peer.Get<SitePublisher>().AddVersionAsync(PinScope.Background, _peer.State.Sites.Current.Sites[0], root, default);
        await _peer.PromoteAsync();
        await _peer.PublishLiveAsync(2);
        await _peer.RollBackAsync();
        await _peer.PromoteAsync();
        Assert.Equal((root, Finding), (Served, Newest.Warnings));
    }

    [Fact]
    public async Task A_version_is_judged_by_the_style_that_its_site_had_at_its_publication()
    {
        var root = _peer.Holders.AddSite("/old / 301!");
        await _peer.PublishAsync(new VersionDraft(root));
        var change = new Api.UpdateSiteRequest { Name = "docs", Style = Api.SiteStyle.Ipfs };
        var site = await _peer.Get<SiteAdministration>().UpdateAsync(PinScope.All, change, default);
        await _peer.PromoteAsync();
        Assert.Equal(root, Served);
        var warnings = await _peer.Get<VersionChecker>().CheckStyleAsync(site, Newest, [TestPeer.Self], default);
        Assert.Contains("no forced rules", warnings[0]);
        Assert.Contains("answers 500", warnings[1]);

        await PublishAsync(new(root));
        Assert.Contains("no forced rules", Newest.Errors);
    }

    [Fact]
    public async Task A_version_waits_while_no_holder_delivers_its_rules()
    {
        var root = _peer.Holders.AddSite("/old /");
        _peer.Holders.Rotten.UnionWith(Enumerable.Range(0, 3).Select(TestPeer.Id));
        await PublishAsync(new(root));
        Assert.True(Newest.IsWaiting);
        Assert.Contains("no holder delivers the block", _peer.Get<VersionChecker>().FindObstacle(Newest));

        _peer.Holders.Rotten.Clear();
        await _peer.PromoteAsync();
        Assert.Equal((root, ""), (Served, Newest.Warnings));
    }

    [Fact]
    public async Task Content_that_only_older_peers_hold_goes_live_with_a_warning()
    {
        _peer.Holders.Older.UnionWith(Enumerable.Range(0, 3).Select(TestPeer.Id));
        await PublishAsync(new(_peer.Holders.AddSite(BadRules)));
        Assert.True(Newest.IsLive);
        Assert.Contains("was not checked", Newest.Warnings);
    }

    [Fact]
    public async Task Older_peers_can_read_the_record_of_a_version_only_when_it_is_live()
    {
        var waiting = await _peer.PublishAsync(2);
        SiteVersion[] unread =
            [waiting, waiting with { Errors = "bad" }, waiting with { IsPreview = true, HadCopies = true, Message = "a" }];
        Assert.All(unread, version => Assert.DoesNotContain("number", version.ToPin().Options.Metadata!.Keys));
        Assert.All(unread, version => Assert.Equal(version, SiteRecordCodec.ReadVersion(version.ToPin())));
        Assert.Contains("number", (waiting with { HadCopies = true }).ToPin().Options.Metadata!.Keys);
    }

    [Fact]
    public async Task A_version_that_an_older_peer_will_make_live_is_not_rejected()
    {
        var record = (await _peer.PublishAsync(new VersionDraft(_peer.Holders.AddSite(BadRules)))).Version.ToPin();
        var fields = record.Options.Metadata!.Where(field => field.Key != "style")
            .Select(field => KeyValuePair.Create(field.Key == "candidate" ? "number" : field.Key, field.Value));
        await _peer.ForceAsync(record with { Options = record.Options with { Metadata = Metadata.From(fields) } });
        await _peer.PromoteAsync();
        Assert.Equal((true, Finding), (Newest.IsLive, Newest.Warnings));
    }

    [Fact]
    public async Task A_preview_is_read_under_its_own_host_until_it_is_promoted()
    {
        var publisher = _peer.Get<SitePublisher>();
        var names = _peer.Get<IServedNames>();
        var tooEarly = publisher.PromoteAsync(PinScope.All, "docs", "", default);
        await AssertFailsAsync(ClusterErrorKind.FailedPrecondition, "no preview", tooEarly);
        await PublishAsync(new(TestPeer.Cid(2)) { IsPreview = true, Message = "New prices" });
        var preview = Describe(Newest);
        Assert.Equal((Api.SiteVersionState.Preview, 1), (preview.State, _peer.GetServed()));
        Assert.Matches("^docs--[a-z2-7]{12}$", preview.HostLabel);
        Assert.Equal(new("docs", TestPeer.Cid(2)) { HasWebStyle = true, IsVersionHost = true }, names.FindByName(preview.HostLabel));
        Assert.Null(names.FindByName("docs--aaaaaaaaaaaa"));
        await AssertFailsAsync(ClusterErrorKind.FailedPrecondition, "is a preview", _peer.RollBackAsync(preview.Id));

        await publisher.PromoteAsync(PinScope.All, "docs", "", default);
        await _peer.PromoteAsync();
        Assert.Equal((2, "New prices", preview.HostLabel), (_peer.GetServed(), Newest.Message, Describe(Newest).HostLabel));
    }

    [Fact]
    public async Task A_rejected_preview_is_not_promoted_and_neither_is_an_older_one_in_its_place()
    {
        await PublishAsync(new(TestPeer.Cid(2)) { IsPreview = true });
        await PublishAsync(new(_peer.Holders.AddSite(BadRules)) { IsPreview = true });
        var promotion = _peer.Get<SitePublisher>().PromoteAsync(PinScope.All, "docs", "", default);
        await AssertFailsAsync(ClusterErrorKind.FailedPrecondition, Finding, promotion);
    }

    [Fact]
    public async Task Previews_do_not_count_against_keep_and_go_by_their_own_number_and_age()
    {
        for (var content = 100; content <= 100 + VersionRule.KeptPreviews; content++)
            await PublishAsync(new(TestPeer.Cid(content)) { IsPreview = true });
        await _peer.PublishLiveAsync(2, 3);
        await _peer.PruneAsync();
        Assert.Equal([2, 3, .. Enumerable.Range(101, VersionRule.KeptPreviews)], _peer.GetPinned());

        _peer.Clock.Advance(VersionRule.PreviewTtl);
        await _peer.PruneAsync();
        Assert.Equal([2, 3], _peer.GetPinned());
    }

    [Fact]
    public async Task A_build_that_keeps_failing_does_not_fill_the_site()
    {
        for (var i = 0; i < 15; i++)
            await PublishAsync(new(_peer.Holders.AddSite(BadRules)));
        await _peer.PruneAsync();
        Assert.Equal((VersionRule.KeptRejections + 1, 1), (_peer.GetVersions().Length, _peer.GetServed()));
    }

    [Fact]
    public async Task Unchanged_content_makes_no_version_unless_another_one_waits_or_the_terms_have_changed()
    {
        var first = Newest;
        Assert.Equal(new Publication(first, IsUnchanged: true), await _peer.PublishAsync(new VersionDraft(first.Cid)));
        await _peer.PublishAsync(2);
        await _peer.PublishAsync(2);
        await _peer.PublishLiveAsync(1);
        Assert.Equal([1, 2, 1], _peer.GetContents());

        await _peer.Get<SiteAdministration>().UpdateAsync(PinScope.All, new() { Name = "docs", ReplicationMax = 3 }, default);
        await _peer.PublishLiveAsync(1, 1);
        Assert.Equal([1, 1, 2, 1], _peer.GetContents());
    }

    [Fact]
    public async Task A_repeated_preview_makes_no_version_unless_another_one_would_be_promoted()
    {
        foreach (var content in new[] { 2, 2, 3, 2 })
            await PublishAsync(new(TestPeer.Cid(content)) { IsPreview = true });
        Assert.Equal([2, 3, 2, 1], _peer.GetContents());
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task An_unchanged_publication_still_ends_its_upload(bool isOwner)
    {
        var options = TestPeer.Factors(2, 2) with { ExpireAt = GoTime.FromDateTimeOffset(_peer.Clock.GetUtcNow().AddDays(1)) };
        await _peer.Get<SiteAdministration>().UpdateAsync(PinScope.All, new() { Name = "docs", Owner = "alice" }, default);
        await _peer.PublishLiveAsync(2);
        await (isOwner ? (Task)Alice.UploadAsync(_peer, 2, 10, options) : _peer.PinAsync(TestPeer.Request(2, options)));
        var draft = new VersionDraft(TestPeer.Cid(2)) { EndsUpload = true };
        Assert.True((await _peer.PublishAsync(draft, isOwner ? Alice.GetScope() : null)).IsUnchanged);
        Assert.Equal([1, 2], _peer.GetPinned());

        await _peer.Get<SiteAdministration>().DeleteAsync(PinScope.All, "docs", default);
        Assert.Empty(_peer.GetPinned());
    }

    [Theory]
    [InlineData("a\u001bb", 1, "control characters")]
    [InlineData("a", 2001, "at most 2000 characters, and this one has 2001")]
    public Task A_message_is_short_and_has_no_control_characters(string text, int times, string error) => AssertFailsAsync(
        ClusterErrorKind.InvalidArgument,
        error,
        _peer.PublishAsync(new VersionDraft(TestPeer.Cid(2)) { Message = string.Concat(Enumerable.Repeat(text, times)) }));

    [Fact]
    public async Task A_message_may_have_several_lines()
    {
        await PublishAsync(new(TestPeer.Cid(2)) { Message = "Subject\r\n\r\n\tBody\n" });
        Assert.Equal("Subject\n\n\tBody", Newest.Message);
    }

    [Theory]
    [InlineData("Feature//Log--in", "^docs--feature-log-in$")]
    [InlineData("größer", "^docs--[a-z2-7]{12}$")]
    [InlineData("a-branch-whose-name-is-longer-than-the-room-that-one-label-has", "^docs--[a-z2-7]{12}$")]
    public async Task A_named_preview_replaces_the_last_one_under_the_same_host(string name, string pattern)
    {
        await PublishAsync(new(TestPeer.Cid(2)) { IsPreview = true, PreviewName = name });
        var label = Describe(Newest).NamedHostLabel;
        await PublishAsync(new(TestPeer.Cid(3)) { IsPreview = true, PreviewName = name });
        await PublishAsync(new(TestPeer.Cid(4)) { IsPreview = true, PreviewName = "other" });

        Assert.Matches(pattern, label);
        Assert.Equal(TestPeer.Cid(3), _peer.Get<IServedNames>().FindByName(label)?.Root);
        Assert.Equal(TestPeer.Cid(3), VersionRule.Find(_peer.GetVersions(), name)?.Cid);
        await _peer.PruneAsync();
        Assert.Equal([4, 3, 1], _peer.GetContents());
    }

    [Fact]
    public void The_host_of_a_version_is_one_label_also_for_the_longest_name()
    {
        var site = new Site(Guid.NewGuid(), new string('a', 63), DateTimeOffset.UnixEpoch);
        Assert.Equal(63, VersionHost.GetLabel(site, Newest)!.Length);
    }

    private async Task PublishAsync(VersionDraft draft)
    {
        await _peer.PublishAsync(draft);
        await _peer.PromoteAsync();
    }

    private Api.SiteVersion Describe(SiteVersion version) => _peer.Get<SiteMapper>().ToMessage(_peer.State.Sites.Current, version);
}
