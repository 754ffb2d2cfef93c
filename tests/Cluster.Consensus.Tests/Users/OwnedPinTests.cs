using Cluster.Consensus.Replication;
using Cluster.Model;
using Cluster.Model.PinningService;
using Cluster.Pinset.SystemRecords;
using static Cluster.Consensus.Tests.Users.UserActions;
using V1 = Cluster.Contracts.V1;

namespace Cluster.Consensus.Tests.Users;

public sealed class OwnedPinTests : IAsyncLifetime
{
    private static readonly User Root = new("root", UserRole.Admin, DateTimeOffset.UnixEpoch);

    private readonly TestPeer _peer = new();

    private Pin? Content => _peer.State.Find(TestPeer.Cid(1));

    public async ValueTask InitializeAsync()
    {
        _peer.HaveFreeSpace(0, 1, 2);
        await _peer.ForceAsync(Alice.ToPin(), Bob.ToPin());
    }

    public async ValueTask DisposeAsync() => await _peer.DisposeAsync();

    [Fact]
    public async Task Shared_content_has_the_most_copies_and_goes_with_its_last_request()
    {
        var first = await Alice.PinAsync(_peer, 1, TestPeer.Factors(1, 1) with { Name = "hers" });
        Assert.Equal("", (await Bob.PinAsync(_peer, 1, TestPeer.Factors(2, 2))).Options.Name);
        await Alice.PinAsync(_peer, 1, TestPeer.Factors(1, 1) with { ExpireAt = InAnHour() });
        Assert.True(Content is { Options: { Replication: (2, 2), HasExpiry: false }, Allocations.Count: 2 });
        Assert.Contains(first.Allocations![0], Content.Allocations);
        Assert.Equal(1, _peer.State.Owners.GetUsage("alice").Pins);

        await Alice.UnpinAsync(_peer, 1);
        Assert.NotNull(Content);
        await Bob.UnpinAsync(_peer, 1);
        Assert.Null(Content);
        Assert.Equal("bob", _peer.State.History.Find(TestPeer.Cid(1))!.Pin.RemovedBy);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_pin_of_an_administrator_is_as_before_when_a_user_has_come_and_gone(bool expires)
    {
        await Root.PinAsync(_peer, 1, TestPeer.Factors(2, 3) with { Name = "ours", ExpireAt = expires ? InAnHour() : default });
        var before = Content!;
        var forged = Metadata.From([new(RequestedContent.Key, before.Cid.ToString())]);
        await Alice.PinAsync(_peer, 1, TestPeer.Factors(1, 1) with { Name = "hers", Metadata = forged });
        Assert.False(Content!.Options.HasExpiry);
        await Alice.UnpinAsync(_peer, 1);
        Assert.Equal("root", before.Author);
        Assert.Equal(PinProtobuf.ToBytes(before), PinProtobuf.ToBytes(Content!));
    }

    [Fact]
    public async Task A_user_is_denied_a_file_that_is_stored_in_shards()
    {
        await _peer.ForceAsync(TestPeer.Request(1) with { Type = PinType.Meta, Reference = TestPeer.Cid(2), MaxDepth = 0 });
        await AssertFailsAsync(ClusterErrorKind.Denied, "ask an administrator", Alice.PinAsync(_peer, 1));
    }

    [Fact]
    public async Task The_pins_of_others_do_not_exist_for_a_user()
    {
        await Alice.PinAsync(_peer, 1);
        await Root.PinAsync(_peer, 2);
        var request = Alice.FindRequest(_peer, 1)!;
        var replacement = new PinningRequest { Id = PinningRequestId.Create(1), Cid = TestPeer.Cid(3) };
        foreach (var id in new[] { $"{request.Id}", $"{TestPeer.Cid(1)}", $"{TestPeer.Cid(2)}" })
            await AssertNotFoundAsync(_peer.GetRequests().ReplaceAsync(Bob.GetScope(), id, replacement, default).AsTask());
        foreach (var number in new[] { 1, 2 })
        {
            var cid = TestPeer.Cid(number);
            await AssertNotFoundAsync(Bob.UnpinAsync(_peer, number));
            await AssertNotFoundAsync(Bob.PinAsync(_peer, 3, new PinOptions { PinUpdate = cid }));
            Assert.Null(await _peer.Operations.FindAsync(Bob.GetScope(), cid, default).AsTask());
            var status = await _peer.Status.StatusAsync(Bob.GetScope(), cid, local: false, default).AsTask();
            Assert.True(status is { InPinset: false, Peers: [{ Status: V1.TrackerStatus.Unpinned }] });
            Assert.Equal(status, await _peer.Status.RecoverAsync(Bob.GetScope(), cid, local: false, default).AsTask());
        }

        static Task AssertNotFoundAsync(Task call) => AssertFailsAsync(ClusterErrorKind.NotFound, PinValidation.NotInPinset, call);
    }

    [Fact]
    public async Task A_user_writes_neither_system_records_nor_the_pinset_itself()
    {
        await Alice.PinAsync(_peer, 1);
        foreach (var cid in new[] { Alice.ToPin().Cid, Alice.FindRequest(_peer, 1)!.Id.ToEntryCid() })
        {
            var pin = Pin.WithOptions(cid, PinOptions.Default);
            await AssertFailsAsync(ClusterErrorKind.InvalidArgument, "reserved", WriteAsync(pin));
        }

        await AssertFailsAsync(ClusterErrorKind.Denied, "direct", Bob.PinAsync(_peer, 1, new PinOptions { Mode = PinMode.Direct }));
        await AssertFailsAsync(ClusterErrorKind.Denied, "65536", Bob.PinAsync(_peer, 1, new PinOptions { Name = new('x', 70_000) }));
        var removal = StateOperation.Remove(Content!.Cid);
        Assert.Throws<ClusterException>(() => _peer.Operations.BeginBatch().Add(Bob.GetScope(), removal.Cid, null, removal));

        Task WriteAsync(Pin pin) => _peer.Operations.PinAsync(Bob.GetScope(), pin, default).AsTask();
    }

    [Fact]
    public async Task A_replacement_fits_a_full_quota_and_goes_to_the_holders_of_the_old_version()
    {
        await _peer.ForceAsync((Alice with { MaxPins = 1 }).ToPin());
        var old = await Alice.PinAsync(_peer, 2, TestPeer.Factors(2, 2));
        var request = new PinningRequest { Id = PinningRequestId.Create(1), Cid = TestPeer.Cid(1) };
        await _peer.GetRequests().ReplaceAsync(Alice.GetScope(), $"{old.Cid}", request, default).AsTask();
        Assert.Equal(old.Allocations, Content!.Allocations);
        Assert.Null(Alice.FindRequest(_peer, 2));
        Assert.Equal(old.Allocations, _peer.State.Find(old.Cid)!.Allocations);
    }

    [Fact]
    public async Task Concurrent_pins_on_one_peer_fill_the_quota_exactly()
    {
        await _peer.ForceAsync((Alice with { MaxPins = 20 }).ToPin());
        var calls = Enumerable.Range(0, 100).Select(i => Record.ExceptionAsync(() => Task.Run(() => Alice.PinAsync(_peer, i))).AsTask());
        Assert.Equal(80, (await Task.WhenAll(calls)).Count(error => error is ClusterException { Kind: ClusterErrorKind.Denied }));
        Assert.Equal(20, _peer.State.Owners.GetUsage("alice").Pins);
    }

    [Fact]
    public async Task A_refused_upload_of_several_files_says_that_the_usage_includes_them()
    {
        await _peer.ForceAsync((Alice with { MaxPins = 2 }).ToPin());
        var roots = Enumerable.Range(1, 3).Select(static i => (Pin.WithOptions(TestPeer.Cid(i), PinOptions.Default), 10L));
        var upload = _peer.Operations.PinRootsAsync(Alice.GetScope(), [.. roots], default);
        await AssertFailsAsync(ClusterErrorKind.Denied, "alice has 2 of 2 pins, counting what is just being pinned: ", upload);
        Assert.Equal(0, _peer.State.Owners.GetUsage("alice").Pins);

        await Alice.PinAsync(_peer, 1);
        await Alice.PinAsync(_peer, 2);
        await AssertFailsAsync(ClusterErrorKind.Denied, "alice has 2 of 2 pins: ", Alice.PinAsync(_peer, 3));
    }

    [Fact]
    public async Task The_highest_factor_caps_the_default_and_rejects_more()
    {
        await _peer.ForceAsync((Alice with { MaxReplication = 2 }).ToPin());
        Assert.Equal(new(1, 2), (await Alice.PinAsync(_peer, 1)).Options.Replication);
        await AssertFailsAsync(ClusterErrorKind.Denied, "is 2", Alice.PinAsync(_peer, 2, TestPeer.Factors(1, 3)));
        await AssertFailsAsync(ClusterErrorKind.Denied, "is 2", Alice.PinAsync(_peer, 2, TestPeer.Factors(-1, -1)));
    }

    private GoTime InAnHour() => GoTime.FromDateTimeOffset(_peer.Clock.GetUtcNow().AddHours(1));
}
