using Cluster.Consensus.Census;
using Cluster.Pinset.SystemRecords;
using static Cluster.Consensus.Tests.Placement.MoveFixture;
using static Cluster.Consensus.Tests.TestPeer;

namespace Cluster.Consensus.Tests.Placement;

/// <summary>The peers 0 to 3 are in Berlin, and the peer 4 is in Paris. A lower number has more free space.</summary>
public sealed class RegionTests
{
    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task A_holder_that_adds_a_region_takes_the_place_of_a_finished_replacement(bool hasCopy)
    {
        await using var cluster = await ReplaceAsync();
        cluster.Peer.Copies.Confirms = false;
        await ReturnAsync(cluster, hasCopy);
        Assert.Equal("(0) 1 4", cluster.GetHolders());

        cluster.Peer.Copies.Confirms = true;
        await cluster.RunAsync();
        Assert.Equal("1 4", cluster.GetHolders());
    }

    [Fact]
    public async Task A_holder_that_adds_no_region_leaves_a_finished_replacement_alone()
    {
        await using var cluster = await ReplaceAsync();
        cluster.Regions[4] = "berlin";
        await ReturnAsync(cluster);
        Assert.Equal("0 1", cluster.GetHolders());
    }

    [Fact]
    public async Task A_draining_holder_gets_no_place_back()
    {
        await using var cluster = await ReplaceAsync();
        await cluster.Commands.StartAsync(ClusterJobType.Drain, Id(4), default);
        await ReturnAsync(cluster);
        Assert.Equal("0 1", cluster.GetHolders());
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task The_next_outage_takes_the_same_replacement(bool hasLeft)
    {
        await using var cluster = await ReplaceAsync();
        cluster.Peer.Copies.Confirms = hasLeft;
        await ReturnAsync(cluster);
        cluster.Peer.Copies.Retaining.Clear();

        cluster.Kill(4);
        cluster.ReportRoom(0, 1L << 30);
        await cluster.RunAsync();
        Assert.Equal("0 1", cluster.GetHolders());
    }

    [Fact]
    public async Task The_next_outage_continues_a_replacement_that_was_cancelled()
    {
        await using var cluster = await CreateAsync();
        cluster.Set(0, CopyState.Waiting);
        cluster.Kill(4);
        await cluster.RunAsync();
        await ReturnAsync(cluster);
        Assert.Equal("1 4", cluster.GetHolders());
        cluster.Peer.Copies.Retaining.Clear();

        cluster.Kill(4);
        cluster.ReportRoom(0, 1L << 30);
        await cluster.RunAsync();
        Assert.Equal("0 1", cluster.GetHolders());
    }

    [Fact]
    public async Task A_leaving_replacement_does_not_undo_the_return_of_a_holder_that_fetches()
    {
        await using var cluster = await ReplaceAsync();
        cluster.Revive(4);
        cluster.Set(4, CopyState.Waiting);
        await cluster.RunAsync();
        cluster.Pass(TimeSpan.FromMinutes(11));
        await cluster.RunAsync();
        Assert.Equal("(0) 1 4", cluster.GetHolders());

        cluster.Set(4, CopyState.Failed);
        cluster.Pass(TimeSpan.FromMinutes(11));
        await cluster.RunAsync();
        Assert.Equal("0 1", cluster.GetHolders());
    }

    [Theory]
    [InlineData("paris", true)]
    [InlineData("berlin", false)]
    public async Task A_replaced_peer_keeps_its_copy_if_it_adds_a_region(string region, bool keeps)
    {
        await using var cluster = await CreateAsync();
        cluster.Regions[0] = region;
        cluster.Pass(TimeSpan.Zero);
        var pin = cluster.Peer.State.Find(Cid(1))! with { Allocations = [Id(1), Id(2)] };
        var returns = cluster.Peer.Get<IAwaitedReturns>();
        Assert.Empty(returns.Filter([pin]));
        Assert.Equal(keeps, returns.Filter([pin with { ReplacedPeers = [Self] }]).Any());
    }

    [Fact]
    public async Task A_holder_is_replaced_only_when_no_other_peer_reaches_it()
    {
        await using var cluster = await CreateAsync();
        cluster.Peer.Copies.Reached.Add(Id(4));
        cluster.Kill(4);
        await cluster.RunAsync();
        Assert.Equal("1 4", cluster.GetHolders());

        cluster.Peer.Copies.Reached.Clear();
        cluster.Pass(TimeSpan.FromSeconds(2));
        await cluster.RunAsync();
        Assert.Equal("0 1", cluster.GetHolders());
    }

    [Fact]
    public async Task A_peer_that_sends_pings_but_does_not_answer_is_no_first_choice()
    {
        await using var cluster = await CreateAsync();
        cluster.Regions[3] = "paris";
        cluster.Peer.Copies.Unanswered.Add(Id(3));
        cluster.Kill(4);
        await cluster.RunAsync();
        Assert.Equal("0 1", cluster.GetHolders());
    }

    [Fact]
    public async Task A_holder_whose_pings_return_during_the_census_is_not_replaced()
    {
        await using var cluster = await CreateAsync();
        cluster.Kill(4);
        cluster.Peer.Copies.AfterCount = () => cluster.Peer.HaveFreeSpace(4);
        await cluster.RunAsync();
        Assert.Equal(0, cluster.Writes);
    }

    private static async Task<MoveFixture> CreateAsync()
    {
        var cluster = new MoveFixture(Automatic with { AllocateBy = ["tag:group", "freespace"] }, 0, 1, 2, 3, 4)
        {
            Regions = ["berlin", "berlin", "berlin", "berlin", "paris"],
        };
        cluster.Pass(TimeSpan.Zero);
        await cluster.PinAsync([1, 4]);
        return cluster;
    }

    private static async Task<MoveFixture> ReplaceAsync()
    {
        var cluster = await CreateAsync();
        cluster.Kill(4);
        await cluster.RunAsync();
        Assert.Equal("0 1", cluster.GetHolders());
        return cluster;
    }

    private static async Task ReturnAsync(MoveFixture cluster, bool hasCopy = true)
    {
        if (hasCopy)
            cluster.Peer.Copies.Retaining.Add(Id(4));
        cluster.Revive(4);
        await cluster.RunAsync();
    }
}
