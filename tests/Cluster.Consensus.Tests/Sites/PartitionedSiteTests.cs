using Cluster.Consensus.Pinning;
using Cluster.Consensus.Replication;
using Cluster.Consensus.Sites;
using Cluster.Consensus.Tests.CrdtReplication;
using Cluster.Model;
using Microsoft.Extensions.DependencyInjection;

namespace Cluster.Consensus.Tests.Sites;

/// <summary>Changes of one site on two CRDT peers that are parted. The second one stands for a minority.</summary>
public sealed class PartitionedSiteTests : IAsyncLifetime, IExpiryClock
{
    private readonly InMemoryCrdtNetwork _network = new();
    private readonly CrdtTestPeer _first;
    private readonly CrdtTestPeer _second;
    private readonly TestPeer _majority;
    private readonly TestPeer _minority;

    public PartitionedSiteTests()
    {
        _first = new(1, _network);
        _second = new(2, _network);
        _majority = new(other: _first.Consensus);
        _minority = new(
            other: _second.Consensus, replace: services => services.AddSingleton<IExpiryClock>(this).AddSingleton(new Random(2)));
    }

    public async ValueTask InitializeAsync()
    {
        await _majority.AddSiteAsync(keep: 1);
        await _majority.PublishLiveAsync(1);
        await MergeAsync();
    }

    public async ValueTask DisposeAsync()
    {
        await _majority.DisposeAsync();
        await _minority.DisposeAsync();
        await _first.DisposeAsync();
        await _second.DisposeAsync();
    }

    public Task<GoTime?> GetAgreedTimeAsync(CancellationToken cancellationToken) => Task.FromResult<GoTime?>(null);

    [Fact]
    public async Task Concurrent_versions_both_stay_and_all_peers_serve_the_same()
    {
        Part();
        await _majority.PublishLiveAsync(2);
        await _minority.PublishLiveAsync(3);
        await MergeAsync();
        Assert.Equal([1, 2, 3], _majority.GetContents().Order());
        Assert.Equal(_majority.GetVersions(), _minority.GetVersions());

        var served = _majority.GetServed()!.Value;
        await _majority.PruneAsync();
        await MergeAsync();
        Assert.Equal(served, _minority.GetServed());
        Assert.Equal([served], _minority.GetPinned());
    }

    [Fact]
    public async Task A_site_keeps_a_version_if_the_majority_drops_the_one_that_a_minority_serves()
    {
        await _minority.PublishAsync(2);
        await MergeAsync();
        Part();
        await _minority.PromoteAsync();
        await _minority.PruneAsync();
        _majority.Clock.Advance(TimeSpan.FromDays(2));
        await _majority.PruneAsync();
        Assert.Equal((1, 2), (_majority.GetServed(), _minority.GetServed()));

        await MergeAsync();
        await _majority.PruneAsync();
        Assert.Equal((1, 1), (_majority.GetServed(), _minority.GetServed()));
    }

    [Fact]
    public async Task A_version_of_a_removed_site_is_dropped_and_no_namesake_inherits_it()
    {
        Part();
        await _minority.PublishLiveAsync(2);
        await _majority.Get<SiteAdministration>().DeleteAsync(PinScope.All, "docs", default);
        await _majority.AddSiteAsync();
        await MergeAsync();
        Assert.Null(_minority.GetServed());
        await _majority.PruneAsync();
        Assert.Empty(_majority.GetPinned());
        Assert.Empty(_majority.State.Sites.Current.Versions);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_request_that_has_outlived_its_version_goes_only_with_a_newer_version_or_its_site(bool removesSite)
    {
        var version = Assert.Single(_majority.GetVersions());
        await _first.Consensus.CommitAsync([StateOperation.Remove(version.RecordCid)], default);
        _majority.Clock.Advance(TimeSpan.FromDays(2));
        await _majority.PruneAsync();
        Assert.Equal([1], _majority.GetPinned());

        if (removesSite)
            await _majority.Get<SiteAdministration>().DeleteAsync(PinScope.All, "docs", default);
        else
            await _majority.PublishLiveAsync(2);
        await _majority.PruneAsync();
        Assert.DoesNotContain(1, _majority.GetPinned());
        Assert.Empty(_majority.State.Sites.Current.Strays);
    }

    [Fact]
    public async Task Of_two_sites_with_one_name_and_host_the_older_has_them_and_both_stay()
    {
        Part();
        var older = await _majority.AddSiteAsync(name: "blog", host: "a.org");
        _minority.Clock.Advance(TimeSpan.FromHours(1));
        var younger = await _minority.AddSiteAsync(name: "blog", host: "a.org");
        await MergeAsync();
        var catalog = _minority.State.Sites.Current;
        Assert.Equal((older.Id, older.Id), (catalog.FindByHost("a.org")!.Id, catalog.FindByName("blog")!.Id));
        Assert.Equal(2, SiteSettingsRule.ListConflicts(catalog, younger).Count());

        await _minority.Get<SiteAdministration>().DeleteAsync(PinScope.All, younger.Id.ToString("N"), default);
        Assert.Equal(older.Id, _minority.State.Sites.Current.FindByName("blog")!.Id);
    }

    private void Part() => _network.Join(_second.Id, _second.Consensus, group: 1);

    /// <summary>Waits until both have the same records. An empty transaction waits for a commit that is still publishing.</summary>
    private async Task MergeAsync()
    {
        _second.Join();
        await _first.UntilAsync(() => _first.Heads.SequenceEqual(_second.Heads) && _first.Missing + _second.Missing == 0
            && _first.Export() == _second.Export());
        _first.State.Begin().Dispose();
        _second.State.Begin().Dispose();
    }
}
