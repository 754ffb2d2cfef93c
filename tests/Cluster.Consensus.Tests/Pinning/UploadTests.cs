using Cluster.Model;
using Cluster.Pinset.SystemRecords;
using static Cluster.Consensus.Tests.Users.UserActions;

namespace Cluster.Consensus.Tests.Pinning;

/// <summary>An upload of content that its sender has pinned before, for administrators and for the role <c>pin</c>.</summary>
public sealed class UploadTests : IAsyncLifetime
{
    private readonly TestPeer _peer = new();

    public async ValueTask InitializeAsync()
    {
        _peer.HaveFreeSpace(0, 1, 2);
        await _peer.ForceAsync(Alice.ToPin());
    }

    public async ValueTask DisposeAsync() => await _peer.DisposeAsync();

    [Theory]
    [InlineData(UserRole.Admin)]
    [InlineData(UserRole.Pin)]
    public async Task A_preview_changes_neither_life_nor_factors_nor_name_of_a_lasting_pin(UserRole role)
    {
        var user = Alice with { Role = role };
        await user.UploadAsync(_peer, 1, 10, TestPeer.Factors(2, 3) with { Name = "live" });
        var pin = await user.UploadAsync(_peer, 1, 10, TestPeer.Factors(1, 1) with { Name = "preview", ExpireAt = InHours(1) });
        Assert.True(pin is { Options: { Name: "live", HasExpiry: false, Replication: (2, 3) }, Allocations.Count: 3 });
    }

    [Theory]
    [InlineData(UserRole.Admin)]
    [InlineData(UserRole.Pin)]
    public async Task An_upload_extends_a_pin_and_only_a_pin_by_CID_shortens_it(UserRole role)
    {
        var user = Alice with { Role = role };
        await user.UploadAsync(_peer, 1, 10, TestPeer.Factors(1, 1) with { ExpireAt = InHours(2) });
        Assert.Equal(InHours(2), (await user.UploadAsync(_peer, 1, 10, new() { ExpireAt = InHours(1) })).Options.ExpireAt);
        Assert.Equal(InHours(3), (await user.UploadAsync(_peer, 1, 10, new() { ExpireAt = InHours(3) })).Options.ExpireAt);
        Assert.Equal(InHours(1), (await user.PinAsync(_peer, 1, new() { ExpireAt = InHours(1) })).Options.ExpireAt);
    }

    [Theory]
    [InlineData(UserRole.Admin)]
    [InlineData(UserRole.Pin)]
    public async Task An_upload_keeps_the_labels_that_it_does_not_set(UserRole role)
    {
        var user = Alice with { Role = role };
        var visit = new PinOptions { HasDefaultName = true, Name = "deed.txt" };
        Assert.Equal("deed.txt", (await user.UploadAsync(_peer, 1, 10, visit)).Options.Name);
        var labels = Metadata.From([new("shelf", "B12"), new("by", "us")]);
        await user.UploadAsync(_peer, 1, 10, new() { Name = "Title deed", Metadata = labels });

        var merged = (await user.UploadAsync(_peer, 1, 10, visit with { Metadata = Metadata.From([new("by", "them")]) })).Options;
        Assert.Equal(("Title deed", "B12", "them"), (merged.Name, merged.Metadata!["shelf"], merged.Metadata["by"]));
        Assert.Equal("Copy", (await user.UploadAsync(_peer, 1, 10, new() { Name = "Copy" })).Options.Name);
        Assert.True((await user.UploadAsync(_peer, 1, 10)).Options is { Name: "Copy", Metadata.Count: 2 });
    }

    [Theory]
    [InlineData(UserRole.Admin)]
    [InlineData(UserRole.Pin)]
    public async Task An_update_shortens_the_life_of_no_target_but_its_own_source(UserRole role)
    {
        var user = Alice with { Role = role };
        var update = new PinOptions { PinUpdate = TestPeer.Cid(1) };
        await user.PinAsync(_peer, 1, TestPeer.Factors(1, 1) with { ExpireAt = InHours(2) });
        await user.PinAsync(_peer, 2, TestPeer.Factors(2, 2));
        await user.PinAsync(_peer, 3, new() { ExpireAt = InHours(3) });
        await user.PinAsync(_peer, 4, new() { ExpireAt = InHours(1) });

        Assert.True((await user.PinAsync(_peer, 2, update)).Options is { HasExpiry: false, Replication: (2, 2) });
        Assert.Equal(InHours(3), (await user.PinAsync(_peer, 3, update)).Options.ExpireAt);
        Assert.Equal(InHours(2), (await user.PinAsync(_peer, 4, update)).Options.ExpireAt);
        Assert.Equal(InHours(2), (await user.PinAsync(_peer, 5, update)).Options.ExpireAt);
        Assert.False((await user.PinAsync(_peer, 2, update with { ExpireAt = InHours(1) })).Options.HasExpiry);
        Assert.Equal(InHours(1), (await user.PinAsync(_peer, 1, update with { ExpireAt = InHours(1) })).Options.ExpireAt);
    }

    private GoTime InHours(int hours) => GoTime.FromDateTimeOffset(_peer.Clock.GetUtcNow().AddHours(hours)).ToStoredPrecision();
}
