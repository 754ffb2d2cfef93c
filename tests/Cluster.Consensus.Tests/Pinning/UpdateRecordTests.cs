using Cluster.Consensus.Pinning;
using Cluster.Consensus.PinningService;
using Cluster.Model;
using Cluster.Model.PinningService;
using static Cluster.Consensus.Tests.TestPeer;

namespace Cluster.Consensus.Tests.Pinning;

/// <summary>The record of a new version, CID 2, names the old one, CID 1, which peer 3 holds.</summary>
public sealed class UpdateRecordTests : IAsyncLifetime
{
    private readonly TestPeer _peer = new(new ClusterOptions { AllocateBy = ["freespace"], DefaultReplication = new(1, 1) });
    private readonly PinningRequestIds _ids = new(TimeProvider.System);

    private PinningRequestOperations Requests => new(_peer.Consensus, _peer.Operations, _peer.Planner);

    private Pin NewVersion => _peer.State.Find(Cid(2))!;

    public ValueTask InitializeAsync()
    {
        _peer.HaveFreeSpace(3);
        return ValueTask.CompletedTask;
    }

    public ValueTask DisposeAsync() => _peer.DisposeAsync();

    [Fact]
    public async Task An_update_from_a_direct_pin_leaves_a_recursive_one_recursive()
    {
        await _peer.PinAsync(Request(1, new PinOptions { Mode = PinMode.Direct }));
        await _peer.PinAsync(Request(2));
        await _peer.PinAsync(Request(2, new PinOptions { PinUpdate = Cid(1) }));
        Assert.Equal((Cid(1), PinDepth.Recursive), (NewVersion.Options.PinUpdate, NewVersion.MaxDepth));
    }

    [Theory]
    [InlineData("request ID")]
    [InlineData("CID of a request")]
    [InlineData("CID of a pin")]
    [InlineData("CID of a direct pin")]
    public async Task A_replace_names_the_old_version_and_goes_to_its_holders(string by)
    {
        var old = CreateRequest(1);
        if (by is "request ID" or "CID of a request")
            await Requests.AddAsync(PinScope.All, old, default);
        else
            await _peer.PinAsync(Request(1, new PinOptions { Mode = by == "CID of a pin" ? PinMode.Recursive : PinMode.Direct }));
        _peer.HaveFreeSpace(1, 2, 3);

        await Requests.ReplaceAsync(PinScope.All, by == "request ID" ? old.Id.ToString() : old.Cid.ToString(), CreateRequest(2), default);

        Assert.Equal((Cid(1), PinDepth.Recursive), (NewVersion.Options.PinUpdate, NewVersion.MaxDepth));
        Assert.Equal([Id(3)], NewVersion.Allocations!);

        // A hidden request keeps the old version until the new one has its copies. It would fetch all that a direct pin links.
        Assert.Equal(by == "CID of a direct pin" ? 0 : 1, _peer.State.Requests.GetTally(Cid(1)).Hidden);
        Assert.Equal(by != "CID of a direct pin", _peer.State.Contains(Cid(1)));
    }

    [Theory]
    [InlineData(true, 1)]
    [InlineData(false, 1)]
    [InlineData(false, 3)]
    public async Task A_replace_by_a_pinned_CID_keeps_the_holders_of_both_versions(bool requested, int holder)
    {
        await Requests.AddAsync(PinScope.All, CreateRequest(1), default);
        _peer.HaveFreeSpace(holder);
        if (requested)
            await Requests.AddAsync(PinScope.All, CreateRequest(2), default);
        else
            await _peer.PinAsync(Request(2));

        await Requests.ReplaceAsync(PinScope.All, Cid(1).ToString(), CreateRequest(2), default);

        Assert.Equal([Id(3)], _peer.State.Find(Cid(1))!.Allocations!);
        Assert.Equal([Id(holder)], NewVersion.Allocations!);
        Assert.Equal(requested, RequestedContent.IsOwned(NewVersion));
    }

    [Fact]
    public async Task Later_writes_succeed_and_name_the_old_version_after_it_left_the_pinset()
    {
        await Requests.AddAsync(PinScope.All, CreateRequest(1), default);
        await Requests.ReplaceAsync(PinScope.All, Cid(1).ToString(), CreateRequest(2), default);
        await _peer.UnpinAsync(1);
        _peer.HaveFreeSpace(1, 2, 3);
        Func<Task>[] writes =
        [
            async () => await Requests.AddAsync(PinScope.All, CreateRequest(2), default),
            async () => await Requests.ReplaceAsync(PinScope.All, Cid(2).ToString(), CreateRequest(2), default),
            async () => await _peer.Get<Reallocator>().CommitAsync([new(NewVersion, [Id(1), Id(2)])], default),
            () => _peer.PinAsync(Request(2, Factors(2, 2) with { Name = "renamed" })),
            () => _peer.PinAsync(Request(2, new PinOptions { PinUpdate = Cid(2) })),
            () => _peer.PinAsync(NewVersion),
        ];
        foreach (var write in writes)
        {
            var before = _peer.State.LastChangeOf(Cid(2));
            await write();
            Assert.NotEqual(before, _peer.State.LastChangeOf(Cid(2)));
            Assert.Equal(Cid(1), NewVersion.Options.PinUpdate);
        }

        Assert.Equal("renamed", NewVersion.Options.Name);
        Assert.Equal([Id(1), Id(2)], NewVersion.Allocations!);
    }

    [Fact]
    public async Task An_update_back_to_content_that_was_once_requested_is_an_ordinary_pin()
    {
        var request = CreateRequest(1);
        await Requests.AddAsync(PinScope.All, request, default);
        await _peer.PinAsync(Request(2, new PinOptions { PinUpdate = Cid(1) }));
        await Requests.RemoveAsync(PinScope.All, request.Id.ToString(), default);

        await _peer.PinAsync(Request(1, new PinOptions { PinUpdate = Cid(2) }));

        Assert.Null(_peer.State.Find(Cid(1))!.Options.Metadata);
    }

    private PinningRequest CreateRequest(int number) => new() { Id = _ids.Next(), Cid = Cid(number) };
}
