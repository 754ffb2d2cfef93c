using Cluster.Consensus.Serving;
using Cluster.Consensus.Sites;
using Ipld;
using static Cluster.Consensus.Tests.Users.UserActions;

namespace Cluster.Consensus.Tests.Sites;

/// <summary>The earlier versions that reach readers again. The site begins with the versions 1, 2 and 3.</summary>
public sealed class RollbackTests : IAsyncLifetime
{
    private readonly TestPeer _peer = new();

    private IReadOnlyList<Cid> Earlier => _peer.Get<IServedNames>().FindByName("docs")!.EarlierRoots;

    public async ValueTask InitializeAsync()
    {
        await _peer.AddSiteAsync();
        await _peer.PublishLiveAsync(1, 2, 3);
    }

    public async ValueTask DisposeAsync() => await _peer.DisposeAsync();

    [Fact]
    public async Task Each_rollback_goes_further_back_unless_it_names_a_version()
    {
        Assert.Equal(2, await RollBackAsync());
        Assert.Equal(1, await RollBackAsync());
        await AssertFailsAsync(ClusterErrorKind.FailedPrecondition, "no earlier version", _peer.RollBackAsync());
        Assert.Equal(3, await RollBackAsync("3"));
    }

    [Fact]
    public async Task A_version_stays_rolled_back_when_its_rollback_is_dropped()
    {
        await RollBackAsync();
        await _peer.PublishLiveAsync(5);
        await _peer.Get<SitePublisher>().DeleteAsync(PinScope.All, "docs", "4", default);

        Assert.Equal([TestPeer.Cid(2), TestPeer.Cid(1)], Earlier);
        Assert.Equal(2, await RollBackAsync());
    }

    [Fact]
    public async Task Assets_come_from_the_versions_that_were_served_within_a_day()
    {
        _peer.Clock.Advance(RollbackRule.AssetTtl + TimeSpan.FromSeconds(1));
        Assert.Empty(Earlier);
        await _peer.PublishAsync(new VersionDraft(TestPeer.Cid(4)) { IsPreview = true });
        await _peer.PublishLiveAsync(5, 6);
        await RollBackAsync();
        Assert.Equal([TestPeer.Cid(3)], Earlier);

        await _peer.Get<SiteAdministration>().UpdateAsync(PinScope.All, new() { Name = "docs", AssetFallback = false }, default);
        Assert.Empty(Earlier);
    }

    [Fact]
    public void A_short_number_that_two_versions_share_names_neither()
    {
        var versions = _peer.GetVersions();
        versions[0] = versions[0] with { ShortNumber = 2 };

        Assert.Equal([0, 0, 1], versions.Select(version => VersionRule.GetShortNumber(versions, version)));
        Assert.Null(VersionRule.Find(versions, "2"));
        Assert.Null(VersionRule.Find(versions, "0"));
    }

    private async Task<int?> RollBackAsync(string target = "")
    {
        await _peer.RollBackAsync(target);
        await _peer.PromoteAsync();
        return _peer.GetServed();
    }
}
