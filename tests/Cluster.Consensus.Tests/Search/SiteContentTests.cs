using Cluster.Consensus.Census;
using Cluster.Consensus.Search;
using Cluster.Consensus.Tests.Sites;
using Cluster.Contracts;
using Cluster.Model;
using Cluster.Model.PinningService;
using Google.Protobuf;
using V1 = Cluster.Contracts.V1;

namespace Cluster.Consensus.Tests.Search;

public sealed class SiteContentTests : IAsyncLifetime
{
    private readonly TestPeer _peer = new();

    /// <summary>Only the site keeps 1 to 4. It shares 5 with an administrator and 6 with a user, and 7 only has the site's name.</summary>
    public async ValueTask InitializeAsync()
    {
        await _peer.AddSiteAsync();
        await PinAsync(1, "upload", TimeSpan.FromDays(1));
        await _peer.PublishAsync(1, endsUpload: true);
        await PinAsync(2, "upload that nobody has ended", TimeSpan.FromHours(1));
        await PinAsync(5, "logo");
        await PinAsync(7, "site docs");
        await _peer.PublishLiveAsync(2, 3, 4, 5, 6, 3);
        var request = new PinningRequest { Id = PinningRequestId.Create(1), Cid = TestPeer.Cid(6), Owner = "ben", Replication = new(2, 2) };
        await _peer.ForceAsync(request.ToPin());
        _peer.Clock.Advance(TimeSpan.FromHours(2));
    }

    public ValueTask DisposeAsync() => _peer.DisposeAsync();

    [Fact]
    public async Task Pages_have_each_other_pin_once_and_the_first_counts_the_omitted()
    {
        var request = new V1.SearchPinsRequest { OmitSiteContent = true, PageSize = 1 };
        List<V1.SearchPinsResponse> pages = [await SearchAsync(request)];
        while (!pages[^1].NextPageToken.IsEmpty)
            pages.Add(await SearchAsync(request, pages[^1].NextPageToken));

        Assert.Equal([5, 6, 7], pages.SelectMany(GetNumbers).Order());
        Assert.Equal((7, 4), (pages[0].TotalCount, pages[0].SiteContentCount));
        Assert.Equal(7, pages.Sum(page => page.SearchedCount));
        Assert.False(pages[1].HasSiteContentCount);
        Assert.Equal(GetNumbers(pages[1]), GetNumbers(await SearchAsync(request, pages[2].PreviousPageToken)));
    }

    [Fact]
    public async Task Without_the_filter_all_pins_are_listed_and_nothing_is_counted()
    {
        var page = await SearchAsync(new());

        Assert.Equal([1, 2, 3, 4, 5, 6, 7], GetNumbers(page).Order());
        Assert.False(page.HasSiteContentCount);
    }

    [Fact]
    public async Task The_filter_combines_with_a_name_and_with_an_owner()
    {
        var named = await SearchAsync(new() { OmitSiteContent = true, Name = "site docs", Order = 1 });
        var owned = await SearchAsync(new() { OmitSiteContent = true, Owner = "ben" });

        Assert.Equal([6, 7], GetNumbers(named).Order());
        Assert.Equal([6], GetNumbers(owned));
        Assert.Equal((1, 0), (owned.TotalCount, owned.SiteContentCount));
    }

    private static int[] GetNumbers(V1.SearchPinsResponse page) =>
        [.. page.Pins.Select(found => BitConverter.ToInt32(found.Pin.Cid.ToCid().Multihash.Digest))];

    private async Task PinAsync(int content, string name, TimeSpan? ttl = null)
    {
        var expiry = ttl is { } span ? GoTime.FromDateTimeOffset(_peer.Clock.GetUtcNow() + span) : GoTime.Zero;
        var options = TestPeer.Factors(2, 2) with { Name = name, ExpireAt = expiry };
        await _peer.ForceAsync(Pin.WithOptions(TestPeer.Cid(content), options) with { Allocations = [TestPeer.Id(0), TestPeer.Id(1)] });
    }

    private async Task<V1.SearchPinsResponse> SearchAsync(V1.SearchPinsRequest request, ByteString? token = null)
    {
        using var snapshot = _peer.State.CreateSnapshot();
        request.PageToken = token ?? ByteString.Empty;
        return await new PinSearch(snapshot, _peer.State.Sites.Current, request, _peer.Get<ICopyCensus>(), _peer.Clock).RunAsync(default);
    }
}
