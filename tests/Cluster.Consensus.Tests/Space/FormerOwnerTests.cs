using Cluster.Consensus.Space;
using Cluster.Contracts;
using Cluster.Model.PinningService;
using Cluster.Pinset.SystemRecords;
using static Cluster.Consensus.Tests.Users.UserActions;
using V1 = Cluster.Contracts.V1;

namespace Cluster.Consensus.Tests.Space;

public sealed class FormerOwnerTests : IAsyncLifetime
{
    private readonly TestPeer _peer = new();

    public async ValueTask InitializeAsync()
    {
        await _peer.ForceAsync((Alice with { MaxBytes = 1000 }).ToPin(), Bob.ToPin());
        await Alice.UploadAsync(_peer, 1, 700);
    }

    public async ValueTask DisposeAsync() => await _peer.DisposeAsync();

    [Fact]
    public async Task Content_that_a_user_had_alone_is_that_users()
    {
        Assert.Empty(await FindAsync(1));
        await Alice.UnpinAsync(_peer, 1);
        await Bob.UploadAsync(_peer, 2, 700);
        await Bob.UnpinAsync(_peer, 2);
        var items = (await FindAsync(1, 2, 3)).Select(item => (item.Cid.ToCid(), item.Owner, item.MaxBytes, item.UploadedBytes));
        Assert.Equal([(TestPeer.Cid(1), "alice", 1000UL, 700UL), (TestPeer.Cid(2), "bob", 0UL, 700UL)], items);
    }

    [Fact]
    public async Task A_version_that_was_replaced_is_that_of_its_owner_too()
    {
        var successor = new PinningRequest { Id = new PinningRequestIds(_peer.Clock).Next(), Cid = TestPeer.Cid(2) };
        await _peer.GetRequests().ReplaceAsync(Alice.GetScope(), $"{TestPeer.Cid(1)}", successor, default);
        using (var snapshot = _peer.State.CreateSnapshot())
            await _peer.Consensus.CommitAsync(Consensus.Pinning.RequestPlanner.PlanRemoval([.. snapshot.Requests.ListReplaced()]), default);
        Assert.Equal("alice", Assert.Single(await FindAsync(1)).Owner);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Content_that_another_user_had_too_is_nobodys(bool isOtherFirst)
    {
        await Bob.PinAsync(_peer, 1);
        await (isOtherFirst ? Bob : Alice).UnpinAsync(_peer, 1);
        await (isOtherFirst ? Alice : Bob).UnpinAsync(_peer, 1);
        Assert.Empty(await FindAsync(1));
    }

    [Fact]
    public async Task Content_that_an_administrator_has_unpinned_is_nobodys()
    {
        await _peer.Operations.UnpinAsync(PinScope.All, TestPeer.Cid(1), default);
        Assert.False(_peer.State.Contains(TestPeer.Cid(1)));
        Assert.Empty(await FindAsync(1));
    }

    private async Task<IEnumerable<V1.FindFormerOwnersResponse.Types.Item>> FindAsync(params int[] numbers)
    {
        var request = new V1.FindFormerOwnersRequest { Cids = { numbers.Select(number => TestPeer.Cid(number).ToByteString()) } };
        return (await new FormerOwnerApiService(_peer.Consensus).FindFormerOwners(request, null!)).Items;
    }
}
