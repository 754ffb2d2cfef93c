using System.Text;
using Cluster.Consensus.Names;
using Cluster.Consensus.Serving;
using Cluster.Consensus.Sites;
using Cluster.Consensus.Tests.Sites;
using Cluster.Pinset.SystemRecords;
using Libp2p;
using Libp2p.Ipns;
using Microsoft.Extensions.DependencyInjection;
using Api = Cluster.Contracts.Api.V1;
using V1 = Cluster.Contracts.V1;

namespace Cluster.Consensus.Tests.Names;

public sealed class NameTests : IAsyncLifetime
{
    private static readonly string Secret = new('1', 64);
    private static readonly PrivateKey Stranger = PrivateKey.FromEd25519Seed(new byte[32]);

    private readonly string _secretFile = Path.GetTempFileName();
    private readonly FakeIpnsService _routing = new();
    private readonly TestPeer _peer;

    public NameTests() => _peer = new TestPeer(
        new ClusterOptions { AllocateBy = ["freespace"], NamesSecretPath = _secretFile },
        replace: services => services.AddSingleton<V1.IpnsService.IpnsServiceClient>(_routing));

    private Site Site => _peer.State.Sites.Current.FindByName("docs")!;

    private IpnsRecord Own => _peer.State.Names.FindRecord(Site.Id, NameUse.Own)!;

    private string Status => _peer.Get<SiteNames>().GetStatus(Site);

    public async ValueTask InitializeAsync()
    {
        await File.WriteAllTextAsync(_secretFile, Secret + "\n");
        _peer.Readiness.SetReady();
        await _peer.AddSiteAsync();
    }

    public async ValueTask DisposeAsync()
    {
        await _peer.DisposeAsync();
        File.Delete(_secretFile);
    }

    [Fact]
    public async Task The_name_points_to_the_served_version_through_publishes_and_rollbacks()
    {
        await SetAsync(new() { Ipns = true });
        await StepAsync();
        var name = Own.Name;
        Assert.Equal((NameRules.EmptyFolder, "handed to Kubo"), (Own.Value, Status));

        await _peer.PublishLiveAsync(1);
        await _peer.PublishAsync(2);
        await StepAsync();
        await _peer.PromoteAsync();
        await StepAsync();
        await _peer.RollBackAsync();
        await _peer.PromoteAsync();
        await StepAsync();

        Assert.Equal([NameRules.EmptyFolder, PathOf(1), PathOf(2), PathOf(1)], _routing.Handed.Select(record => record.Value));
        Assert.All(_routing.Handed.Zip(_routing.Handed.Skip(1)), pair => Assert.True(pair.Second.Sequence > pair.First.Sequence));
        Assert.Equal((name, (ulong)_peer.GetVersions()[0].Number, TimeSpan.FromMinutes(1)), (Own.Name, Own.Sequence, Own.TimeToLive));
        Assert.Equal(TestPeer.Cid(1), _peer.Get<IServedNames>().FindByIpnsName(name.ToCidBase36())?.Root);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_restored_name_outranks_the_records_that_came_after_its_backup(bool isOverwritten)
    {
        await SetAsync(new() { Ipns = true });
        await _peer.PublishLiveAsync(1);
        await StepAsync();
        var saved = new Backup.SavedCluster(_peer);
        await StepAsync(TimeSpan.FromSeconds(1));
        await _peer.PublishLiveAsync(2);
        await StepAsync(TimeSpan.FromSeconds(1));
        await using var fresh = new TestPeer(new ClusterOptions { AllocateBy = ["freespace"], NamesSecretPath = _secretFile });
        fresh.Clock.SetUtcNow(_peer.Clock.GetUtcNow());
        fresh.Readiness.SetReady();

        await saved.RestoreRecordsAsync(fresh, new());
        Assert.Equal(PathOf(1), (await SignAsync()).Value);
        if (isOverwritten)
        {
            // This is the write of a signer that has seen the restored site, but not yet its record.
            var first = NameRules.Sign(NameSecret.Read(_secretFile).DeriveKey(Site.Id), null, null, fresh.Clock.GetUtcNow())!;
            await fresh.Get<NameWriter>().PutAsync([new SignedName(Site.Id, NameUse.Own, first)], default);
        }

        await saved.RestorePinsAsync(fresh, new() { MinCopies = -1 });
        var restored = await SignAsync();

        Assert.Equal((PathOf(2), PathOf(1)), (Own.Value, restored.Value));
        Assert.True(restored.Sequence > Own.Sequence);
        Assert.Same(restored, await SignAsync());

        async Task<IpnsRecord> SignAsync()
        {
            await fresh.Get<NameSigner>().StepAsync(default);
            return fresh.State.Names.FindRecord(Site.Id, NameUse.Own)!;
        }
    }

    [Fact]
    public async Task When_the_served_version_is_unpinned_the_older_one_gets_a_higher_sequence()
    {
        await SetAsync(new() { Ipns = true });
        await _peer.PublishLiveAsync(1, 2);
        await StepAsync();
        var before = Own;

        await _peer.ForceUnpinAsync(2);
        await StepAsync();

        Assert.Equal((PathOf(1), before.Sequence + 1), (Own.Value, Own.Sequence));
    }

    [Fact]
    public async Task A_record_is_handed_over_every_four_hours_and_renewed_after_a_week_and_nothing_else_is_written()
    {
        await SetAsync(new() { Ipns = true });
        await StepAsync();
        var first = Own;
        var unchanged = _peer.State.Names.WhenChanged;

        await StepAsync(TimeSpan.FromHours(3));
        Assert.Single(_routing.Handed);
        await StepAsync(TimeSpan.FromHours(1));
        Assert.Equal((2, false), (_routing.Handed.Count, unchanged.IsCompleted));

        await StepAsync(TimeSpan.FromDays(7));
        Assert.Equal((first.Sequence, _peer.Clock.GetUtcNow().AddDays(30)), (Own.Sequence, _routing.Handed[^1].Expiry));
    }

    [Fact]
    public async Task A_failed_hand_over_is_shown_and_repeated()
    {
        await SetAsync(new() { Ipns = true });
        _routing.IsDown = true;
        await StepAsync();
        Assert.Equal("not handed to Kubo: connection refused", Status);

        _routing.IsDown = false;
        await StepAsync(TimeSpan.FromMinutes(1));
        Assert.Equal("handed to Kubo", Status);
    }

    [Fact]
    public async Task A_peer_with_another_secret_signs_nothing_and_says_so()
    {
        await SetAsync(new() { Ipns = true });
        await StepAsync();
        var before = Own;
        await _peer.PublishLiveAsync(1);
        var other = await _peer.AddSiteAsync(name: "blog");
        await _peer.Get<SiteAdministration>().UpdateAsync(PinScope.All, new() { Name = "blog", Ipns = true }, default);
        await File.WriteAllTextAsync(_secretFile, new string('2', 64));

        await Assert.ThrowsAsync<ClusterException>(() => StepAsync());

        Assert.Same(before, Own);
        Assert.Null(_peer.State.Names.FindRecord(other.Id, NameUse.Own));
        Assert.StartsWith("the record has an older version: the IPNS name of the site docs was made with another secret", Status);
    }

    [Fact]
    public async Task A_missing_secret_shows_while_the_record_is_still_current()
    {
        await SetAsync(new() { Ipns = true });
        await StepAsync();
        File.Delete(_secretFile);

        await Assert.ThrowsAsync<ClusterException>(() => StepAsync());

        Assert.StartsWith("handed to Kubo, but this peer cannot renew it: names_secret_file cannot be read", Status);
    }

    [Fact]
    public async Task A_name_that_is_turned_off_is_no_longer_served_and_returns_unchanged()
    {
        await SetAsync(new() { Ipns = true });
        await StepAsync();
        var name = Own.Name;

        await SetAsync(new() { Ipns = false });
        Assert.Null(_peer.Get<SiteNames>().FindRecord(name));
        await _peer.DuringGapAsync(() => StepAsync());
        Assert.NotEmpty(_peer.State.Names.All);
        await StepAsync();
        Assert.Empty(_peer.State.Names.All);

        await SetAsync(new() { Ipns = true });
        await StepAsync();
        Assert.Equal(name, Own.Name);
    }

    [Fact]
    public async Task A_site_follows_higher_sequences_and_keeps_its_version_for_older_forged_or_missing_records()
    {
        await SetAsync(new() { Follow = $"/ipns/{Stranger.PeerId.ToCidBase36()}" });
        await FollowAsync(Sign(Stranger, content: 1, sequence: 5));
        await FollowAsync(Sign(Stranger, content: 2, sequence: 6));
        await FollowAsync(Sign(Stranger, content: 2, sequence: 7));
        Assert.Equal([2, 1], _peer.GetContents());

        await FollowAsync(Sign(Stranger, content: 3, sequence: 6));
        Assert.EndsWith("the network returned the sequence 6, which is older than the known 7", Status);
        await FollowAsync(Sign(PrivateKey.GenerateEd25519(), content: 3, sequence: 9));
        Assert.EndsWith("the record is not signed with the key of its name", Status);
        _routing.IsDown = true;
        await FollowAsync(default);
        Assert.EndsWith("connection refused", Status);

        Assert.Equal(2, _peer.GetServed());
        Assert.Equal(7ul, _peer.Get<SiteNames>().FindRecord(Stranger.PeerId)?.Sequence);
    }

    [Fact]
    public async Task A_followed_host_name_is_found_in_any_letter_case()
    {
        await SetAsync(new() { Follow = "/ipns/Docs.Example.org" });
        Assert.Equal("docs", _peer.Get<Serving.IServedNames>().FindByIpnsName("DOCS.example.ORG")?.Name);
    }

    [Fact]
    public async Task A_followed_record_is_repeated_until_it_expires_and_its_site_stays_online()
    {
        await SetAsync(new() { Follow = $"/ipns/{Stranger.PeerId}" });
        await FollowAsync(Sign(Stranger, content: 1, sequence: 5));
        await StepAsync(TimeSpan.FromHours(4));
        Assert.Equal(2, _routing.Handed.Count);

        await StepAsync(TimeSpan.FromDays(2));

        Assert.Equal((2, 1), (_routing.Handed.Count, _peer.GetServed()));
        Assert.Null(_peer.Get<SiteNames>().FindRecord(Stranger.PeerId));
        Assert.Contains("has expired", Status);
    }

    [Theory]
    [InlineData(0)]
    [InlineData(5)]
    public async Task A_followed_name_may_start_its_sequence_again_once_its_record_has_expired(ulong sequence)
    {
        await SetAsync(new() { Follow = $"/ipns/{Stranger.PeerId}" });
        await FollowAsync(Sign(Stranger, content: 1, sequence: 6));
        await StepAsync(TimeSpan.FromDays(2) - TimeSpan.FromMinutes(15));
        await FollowAsync(Sign(Stranger, content: 2, sequence));
        Assert.Equal(1, _peer.GetServed());

        await StepAsync(TimeSpan.FromMinutes(10));
        await _peer.PromoteAsync();

        Assert.Equal(2, _peer.GetServed());
        Assert.Equal((sequence, sequence), (_peer.Get<SiteNames>().FindRecord(Stranger.PeerId)!.Sequence, _routing.Handed[^1].Sequence));
    }

    [Fact]
    public async Task A_DNSLink_name_is_looked_up_every_five_minutes()
    {
        await SetAsync(new() { Follow = "/ipns/example.org" });
        _routing.Linked = TestPeer.Cid(1);
        await StepAsync();
        _routing.Linked = TestPeer.Cid(2);
        await StepAsync(TimeSpan.FromMinutes(4));
        Assert.Equal([1], _peer.GetContents());

        await StepAsync(TimeSpan.FromMinutes(1));
        Assert.Equal([2, 1], _peer.GetContents());
        Assert.Equal("docs", _peer.Get<IServedNames>().FindByIpnsName("example.org")?.Name);
    }

    [Fact]
    public void The_key_of_a_site_never_changes() => Assert.Equal(
        "k51qzi5uqu5dg709zrmceq6lb0whml01yakm67a4e0foc8tqer9o1m29x4hi9d",
        NameSecret.Parse(Secret)!.DeriveKey(new Guid("00112233-4455-6677-8899-aabbccddeeff")).PeerId.ToCidBase36());

    [Theory]
    [InlineData("utf-8")]
    [InlineData("utf-16")]
    public async Task A_secret_that_was_saved_on_Windows_gives_the_same_key(string encoding)
    {
        await File.WriteAllTextAsync(_secretFile, Secret + "\r\n", Encoding.GetEncoding(encoding));
        Assert.Equal(NameSecret.Parse(Secret)!.DeriveKey(Site.Id).PeerId, NameSecret.Read(_secretFile).DeriveKey(Site.Id).PeerId);
    }

    [Theory]
    [InlineData("")]
    [InlineData("abc")]
    [InlineData("111111111111111111111111111111111111111111111111111111111111111g")]
    public async Task Any_other_text_is_rejected_without_being_shown(string text)
    {
        await File.WriteAllTextAsync(_secretFile, text);
        Assert.StartsWith(
            $"names_secret_file {_secretFile} must hold 64 hexadecimal digits. Copy it",
            Assert.Throws<ClusterException>(() => NameSecret.Read(_secretFile)).Message);
    }

    [Fact]
    public async Task Doctor_reports_a_name_that_no_peer_points_to_the_served_version()
    {
        await SetAsync(new() { Ipns = true });
        await StepAsync();
        Assert.Empty(await _peer.Get<NameDiagnosis>().RunAsync(default));

        await _peer.PublishLiveAsync(1);
        var diagnosis = _peer.Get<NameDiagnosis>().RunAsync(default);
        _peer.Clock.Advance(TimeSpan.FromSeconds(3));
        var finding = Assert.Single(await diagnosis);
        Assert.Equal("no peer keeps the IPNS name of the site docs current: the record has an older version", finding.Description);
        Assert.False(finding.IsNote);

        diagnosis = _peer.Get<NameDiagnosis>().RunAsync(default);
        await StepAsync();
        Assert.Empty(await diagnosis);
    }

    private static string PathOf(int content) => $"/ipfs/{TestPeer.Cid(content)}";

    private ReadOnlyMemory<byte> Sign(PrivateKey key, int content, ulong sequence) =>
        IpnsRecord.Create(key, PathOf(content), sequence, _peer.Clock.GetUtcNow().AddDays(2), TimeSpan.FromMinutes(5)).Bytes;

    private Task<Site> SetAsync(Api.UpdateSiteRequest change)
    {
        change.Name = "docs";
        return _peer.Get<SiteAdministration>().UpdateAsync(PinScope.All, change, default);
    }

    private async Task FollowAsync(ReadOnlyMemory<byte> record)
    {
        _routing.Found = record;
        await StepAsync(TimeSpan.FromMinutes(5));
        await _peer.PromoteAsync();
    }

    private async Task StepAsync(TimeSpan later = default)
    {
        _peer.Clock.Advance(later);
        _peer.HaveFreeSpace(0, 1, 2);
        await _peer.Get<NameSigner>().StepAsync(default);
        await _peer.Get<NameFollower>().StepAsync(default);
        await _peer.Get<NameAnnouncer>().StepAsync(default);
    }
}
