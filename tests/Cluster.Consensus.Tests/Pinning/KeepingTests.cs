using Cluster.Consensus.Pinning;
using Cluster.Consensus.Tests.Folders;
using Cluster.Contracts;
using Cluster.Model;
using Cluster.Pinset.SystemRecords;
using Ipld;
using ExistingPin = Cluster.Contracts.Api.V1.ExistingPin;
using PinTerm = Cluster.Contracts.Api.V1.PinTerm;

namespace Cluster.Consensus.Tests.Pinning;

/// <summary>Only <c>pin add</c> and an edit may weaken a pin, and every write says what it has done to one.</summary>
public sealed class KeepingTests : IAsyncLifetime
{
    private static readonly Cid Directory = Cid.Parse("QmUNLLsPACCz1vLxQVkXqqLX5R1X345qqfHbsf67hvA3Nn");

    private readonly FolderPeer _folders = new();

    private TestPeer Peer => _folders.Peer;

    public ValueTask InitializeAsync() => _folders.InitializeAsync();

    public ValueTask DisposeAsync() => _folders.DisposeAsync();

    [Theory]
    [InlineData("")]
    [InlineData("alice")]
    public async Task A_second_name_says_which_name_it_has_replaced(string owner)
    {
        Assert.Null((await WriteAsync(owner, 1, new() { Name = "data" }, isUpload: true)).Existing);
        Assert.True((await WriteAsync(owner, 1, new(), isUpload: true)).Existing is { Name: "data", Kept: [], Dropped: [] });

        var existing = (await WriteAsync(owner, 1, new() { Name = "january" }, isUpload: true)).Existing!;

        Assert.True(existing is { ReplacedName: "data", Kept: [], Dropped: [PinTerm.Name] });
        Assert.Contains("\"data\"", Assert.Single(ExistingPins.Describe(existing)));
    }

    [Fact]
    public async Task Nobody_is_told_of_the_pin_of_another_party()
    {
        await WriteAsync("alice", 1, new() { Name = "secret" }, isUpload: true);

        Assert.Null((await WriteAsync("bob", 1, new(), isUpload: true)).Existing);
        Assert.Null((await WriteAsync("", 1, new(), isUpload: true)).Existing);
        Assert.Equal("", (await WriteAsync("bob", 1, new(), isUpload: true)).Existing!.Name);
    }

    [Theory]
    [InlineData("")]
    [InlineData("alice")]
    public async Task An_update_leaves_its_target_the_copies_the_life_and_the_metadata(string owner)
    {
        await WriteAsync(owner, 1, TestPeer.Factors(1, 1) with { Name = "draft" });
        await WriteAsync(owner, 2, TestPeer.Factors(3, 3) with { Name = "final", Metadata = Label("shelf", "B12") });

        var write = await WriteAsync(owner, 2, new() { PinUpdate = TestPeer.Cid(1), ExpireAt = InHours(1) });

        Assert.True(write.Pin is { Options: { Name: "draft", HasExpiry: false, Replication: (3, 3) }, Allocations.Count: 3 });
        Assert.Equal("B12", write.Pin.Options.Metadata!["shelf"]);
        Assert.True(write.Existing is { Kept: [PinTerm.Expiry, PinTerm.Copies], ReplacedName: "final" });
    }

    [Fact]
    public async Task An_update_from_a_pin_that_has_just_expired_does_not_end_its_target()
    {
        await WriteAsync("", 1, new() { ExpireAt = InHours(1) });
        await WriteAsync("", 2, new());
        Peer.Clock.Advance(TimeSpan.FromHours(2));

        Assert.False((await WriteAsync("", 2, new() { PinUpdate = TestPeer.Cid(1) })).Pin.Options.HasExpiry);
    }

    [Theory]
    [InlineData("", 2, -1)]
    [InlineData("", 3, 3)]
    [InlineData("alice", 3, 3)]
    public async Task A_minimum_above_two_outlasts_the_factor_minus_one(string owner, int minimum, int expected)
    {
        await WriteAsync(owner, 1, TestPeer.Factors(minimum, 3));

        var write = await WriteAsync(owner, 1, TestPeer.Factors(-1, -1), isUpload: true);

        Assert.Equal(expected, write.Pin.Options.Replication.Minimum);
        Assert.Equal(expected > 0, write.Existing!.Kept.Contains(PinTerm.Copies));
    }

    [Theory]
    [InlineData("")]
    [InlineData("alice")]
    public async Task A_pin_by_CID_replaces_the_options_and_says_what_it_has_dropped(string owner)
    {
        await WriteAsync(owner, 1, TestPeer.Factors(3, 3) with { Name = "deed", Metadata = Label("shelf", "B12") });

        var write = await WriteAsync(owner, 1, TestPeer.Factors(1, 1) with { ExpireAt = InHours(1) });

        Assert.True(write.Pin.Options is { Name: "", HasExpiry: true, Replication: (1, 1) });
        Assert.True(write.Existing is { Kept: [], Dropped: [PinTerm.Expiry, PinTerm.Copies, PinTerm.Name, PinTerm.Metadata] });
        Assert.True(write.Existing is { MinCopies: 3, DroppedKeys: ["shelf"] });
    }

    [Theory]
    [InlineData("law=eu", "none", "law=eu")]
    [InlineData("law=eu,disk=ssd", "law = eu", "law=eu,disk=ssd")]
    [InlineData("law=eu", "disk=ssd", "law=eu,disk=ssd")]
    public void A_write_adds_conditions_to_a_rule_and_takes_none_away(string own, string wanted, string expected) =>
        Assert.Equal(expected, KeepingRule.Keep(Only(wanted), Only(own), Overwrite.Upload).Metadata![PlacementKeys.Only]);

    [Theory]
    [InlineData(Overwrite.Update)]
    [InlineData(Overwrite.Upload)]
    [InlineData(Overwrite.Version)]
    public void A_write_whose_rule_conflicts_with_that_of_the_pin_is_refused(Overwrite overwrite)
    {
        var wanted = Only("law=us") with { ExpireAt = InHours(1) };
        var error = Assert.Throws<ClusterException>(() => KeepingRule.Keep(wanted, Only("law=eu"), overwrite));
        Assert.Equal(ErrorCause.PlacementRule, error.Cause);
    }

    [Theory]
    [InlineData("")]
    [InlineData("alice")]
    public async Task A_rollback_gives_the_good_version_neither_expiry_nor_copies_of_the_mistake(string owner)
    {
        var folder = new FolderKey(owner, "photos");
        await _folders.AddAsync(folder, 1, TestPeer.Factors(3, 3));
        await _folders.ChangeAsync(folder, 2);
        await WriteAsync(owner, 2, TestPeer.Factors(1, 1) with { Name = "photos", ExpireAt = InHours(1) });

        var result = (await _folders.ActAsync(folder, new() { Rollback = new() { Id = FolderRecordCodec.CreateId("call") } })).Result;

        Assert.True(FindClaim(owner, TestPeer.Cid(1)).Options is { HasExpiry: false, Replication: (3, 3) });
        Assert.Equal([PinTerm.Expiry, PinTerm.Copies], result.Existing.Kept);
    }

    [Theory]
    [InlineData("", "other")]
    [InlineData("alice", "other")]
    [InlineData("", "")]
    public async Task A_change_borrows_a_pin_and_leaves_it_its_name(string owner, string name)
    {
        var folder = new FolderKey(owner, "docs");
        await WriteAsync(owner, 2, TestPeer.Factors(1, 1) with { Name = name });
        await _folders.AddAsync(folder, 1, TestPeer.Factors(2, 2) with { ExpireAt = InHours(1) });

        await _folders.ChangeAsync(folder, 2);

        Assert.Equal(TestPeer.Cid(2), _folders.GetHistory(folder).Heads[0].Cid);
        var options = FindClaim(owner, TestPeer.Cid(2)).Options;
        Assert.Equal((name, false, 2), (options.Name, options.HasExpiry, options.Replication.Minimum));
    }

    [Theory]
    [InlineData("")]
    [InlineData("alice")]
    public async Task An_added_version_does_not_take_the_label_of_another_name(string owner)
    {
        var folder = new FolderKey(owner, "work");
        var scope = FolderPeer.GetScope(folder);
        await _folders.AddAsync(folder, 1);
        await _folders.ChangeAsync(folder, 2);
        await Peer.Operations.PinAsync(scope, Pin.WithOptions(Directory, new() { Name = "release-1" }), default);

        var upload = new PinIntent(scope, Pin.WithOptions(Directory, new() { Name = "work" }), new IntentPurpose.Upload(10));
        var write = await Peer.Operations.WriteAsync(upload, default);
        var version = new Contracts.V1.NewVersion { Id = FolderRecordCodec.CreateId("call"), Root = Directory.ToByteString() };
        await _folders.ActAsync(folder, new() { Add = version });

        Assert.Equal([PinTerm.Name], write.Existing!.Kept);
        Assert.Equal("release-1", FindClaim(owner, Directory).Options.Name);
        Assert.Equal(Directory, _folders.GetHistory(folder).Heads[0].Cid);
    }

    [Theory]
    [InlineData("")]
    [InlineData("alice")]
    public async Task A_folder_and_the_pin_that_it_borrows_get_none_of_each_others_metadata(string owner)
    {
        var folder = new FolderKey(owner, "docs");
        await WriteAsync(owner, 2, new() { Name = "secret", Metadata = Label("customer", "acme") });
        await _folders.AddAsync(folder, 1, new() { Metadata = Label("team", "web") });

        await _folders.ChangeAsync(folder, 2);
        await _folders.ChangeAsync(folder, 3);

        Assert.Equal([new("customer", "acme")], KeepingRule.ListLabels(FindClaim(owner, TestPeer.Cid(2)).Options));
        Assert.Equal([new("team", "web")], KeepingRule.ListLabels(FindClaim(owner, TestPeer.Cid(3)).Options));
    }

    [Theory]
    [InlineData("")]
    [InlineData("alice")]
    public async Task A_second_name_for_a_version_does_not_report_the_folder_as_lost(string owner)
    {
        var folder = new FolderKey(owner, "docs");
        await _folders.AddAsync(folder, 1);
        await _folders.ChangeAsync(folder, 2);

        var write = await WriteAsync(owner, 2, new() { Name = "january" }, isUpload: true);

        Assert.Equal("january", write.Pin.Options.Name);
        Assert.True(write.Existing is { Name: "docs", ReplacedName: "", Dropped: [] });
    }

    [Theory]
    [InlineData("")]
    [InlineData("alice")]
    public async Task A_pin_by_CID_that_only_strengthens_says_what_it_has_kept_and_raised(string owner)
    {
        await WriteAsync(owner, 1, new() { Name = "draft", ExpireAt = InHours(2) });

        var earlier = await StrengthenAsync(new() { Name = "preview", ExpireAt = InHours(1) });
        var lasting = await StrengthenAsync(new());

        Assert.True(earlier.Existing is { Kept: [PinTerm.Expiry, PinTerm.Name], Dropped: [], Raised: [] }, $"{earlier.Existing}");
        Assert.True(lasting.Existing is { Name: "draft", Kept: [], Dropped: [], Raised: [PinTerm.Expiry] }, $"{lasting.Existing}");
        Assert.True(FindClaim(owner, lasting.Pin.Cid).Options is { Name: "draft", HasExpiry: false });

        async Task<PlannedWrite> StrengthenAsync(PinOptions options)
        {
            var purpose = new IntentPurpose.ByCid { OnlyStrengthens = true };
            var intent = new PinIntent(FolderPeer.GetScope(new(owner, "")), TestPeer.Request(1, options), purpose);
            return await Peer.Operations.WriteAsync(intent, default);
        }
    }

    [Fact]
    public void The_header_carries_the_answer_through_a_proxy_that_joins_its_values()
    {
        var pin = new ExistingPin { Cid = "a", Name = "x, y&ü", ReplacedName = "x, y&ü", MinCopies = -1, MaxCopies = -1, Rule = "k=v" };
        pin.ExpireTime = new() { Seconds = 5 };
        pin.Kept.Add([PinTerm.Expiry, PinTerm.Copies]);
        pin.Dropped.Add([PinTerm.Name, PinTerm.Metadata]);
        pin.DroppedKeys.Add(["k", "l"]);
        pin.Raised.Add(PinTerm.Copies);
        var plain = new ExistingPin { Cid = "b" };

        Assert.Equal([pin, plain], ExistingPins.FromHeaders([string.Join(", ", ExistingPins.ToHeaders([plain, pin]))]));
        Assert.InRange(ExistingPins.ToHeaders([new() { Cid = "a", Name = new('ü', 10_000) }])[0].Length, 100, 300);
    }

    private static Metadata Label(string key, string value) => Metadata.From([new(key, value)]);

    private static PinOptions Only(string rule) => new() { Metadata = Label(PlacementKeys.Only, rule) };

    private GoTime InHours(int hours) => GoTime.FromDateTimeOffset(Peer.Clock.GetUtcNow().AddHours(hours)).ToStoredPrecision();

    private Pin FindClaim(string owner, Cid cid)
    {
        using var snapshot = Peer.State.CreateSnapshot();
        return FolderNames.FindClaim(snapshot, owner, cid)!;
    }

    private async Task<PlannedWrite> WriteAsync(string owner, int content, PinOptions options, bool isUpload = false)
    {
        IntentPurpose purpose = isUpload ? new IntentPurpose.Upload(10) : IntentPurpose.ByCid.Instance;
        var intent = new PinIntent(FolderPeer.GetScope(new(owner, "")), TestPeer.Request(content, options), purpose);
        return await Peer.Operations.WriteAsync(intent, default);
    }
}
