using Cluster.Consensus.Sites;
using Cluster.Contracts;
using Cluster.Model;
using Cluster.Pinset.SystemRecords;
using static Cluster.Consensus.Tests.Users.UserActions;

namespace Cluster.Consensus.Tests.Sites;

public sealed class RefusedPublicationTests : IAsyncLifetime
{
    private static readonly VersionDraft Refused = new(TestPeer.Cid(1)) { Message = new string('a', 2001), EndsUpload = true };

    private readonly TestPeer _peer = new();

    public async ValueTask InitializeAsync()
    {
        await _peer.ForceAsync((Alice with { MaxBytes = 1000, MaxPins = 1, MaxReplication = 2 }).ToPin());
        await _peer.AddSiteAsync("alice");
    }

    public async ValueTask DisposeAsync() => await _peer.DisposeAsync();

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task A_refusal_names_its_limit_and_removes_the_upload(bool isOwner)
    {
        var scope = isOwner ? Alice.GetScope() : PinScope.All;
        await UploadAsync(scope, "site docs", hours: 24);

        var error = await Assert.ThrowsAsync<ClusterException>(() => _peer.PublishAsync(Refused, scope));

        Assert.Equal((ErrorCause.TextTooLong, "message", "2000"), (error.Cause, error.Facts["field"], error.Facts["limit"]));
        Assert.Empty(_peer.GetPinned());
        Assert.Equal(default, _peer.State.Owners.GetUsage("alice"));
    }

    [Fact]
    public async Task The_upload_for_an_unknown_site_stays_because_nothing_proves_what_it_is()
    {
        await UploadAsync(Alice.GetScope(), "site docs", hours: 24);
        await _peer.Get<SiteAdministration>().DeleteAsync(PinScope.All, "docs", default);
        await AssertFailsAsync(ClusterErrorKind.NotFound, "owns no site", _peer.PublishAsync(1, Alice.GetScope(), endsUpload: true));
        Assert.Equal([1], _peer.GetPinned());
    }

    [Theory]
    [InlineData(true, 12)]
    [InlineData(false, 12)]
    [InlineData(true, 100)]
    [InlineData(false, 100)]
    public async Task A_refusal_keeps_a_pin_that_was_there_before_the_upload(bool isOwner, int hours)
    {
        var scope = isOwner ? Alice.GetScope() : PinScope.All;
        await UploadAsync(scope, "site plan", hours);
        await UploadAsync(scope, "site docs", hours: 24);
        await Assert.ThrowsAsync<ClusterException>(() => _peer.PublishAsync(Refused, scope));
        Assert.Equal([1], _peer.GetPinned());
    }

    [Fact]
    public async Task A_refusal_keeps_the_version_that_has_the_same_content()
    {
        await _peer.PublishLiveAsync(1);
        await UploadAsync(PinScope.All, "site docs", hours: 24);
        await Assert.ThrowsAsync<ClusterException>(() => _peer.PublishAsync(Refused));
        Assert.Equal([1], _peer.GetPinned());
        Assert.Equal(1, _peer.GetServed());
    }

    [Fact]
    public async Task The_check_of_an_upload_refuses_only_what_no_repetition_could_be_and_names_the_quota()
    {
        Assert.False(Check(600));
        Assert.Equal("max_bytes 1000", Describe(() => Check(1001)));
        Assert.Equal("max_replication 2", Describe(() => Check(600, copies: 3)));
        await UploadAsync(Alice.GetScope(), "draft", hours: 24);
        Assert.True(Check(600));
        Assert.Equal("max_pins 1", Describe(() => Check(601)));

        bool Check(long bytes, int copies = 2) => _peer.Operations.Owned
            .PlanUploadPreview("alice", Pin.WithOptions(default, TestPeer.Factors(copies, copies)), bytes).OnlyIfRepeated;

        static string Describe(Func<bool> check)
        {
            var facts = Assert.Throws<ClusterException>(() => check()).Facts;
            return $"{facts["quota"]} {facts["limit"]}";
        }
    }

    private async Task UploadAsync(PinScope scope, string name, int hours)
    {
        _peer.HaveFreeSpace(0, 1, 2);
        var expiry = GoTime.FromDateTimeOffset(_peer.Clock.GetUtcNow().AddHours(hours));
        var pin = TestPeer.Request(1, TestPeer.Factors(2, 2) with { Name = name, ExpireAt = expiry });
        await _peer.Operations.WriteAsync(scope, await _peer.Operations.PlanPinAsync(scope, pin, 600, default), default);
    }
}
