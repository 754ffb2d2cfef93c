using Cluster.Consensus.Allocation;
using Cluster.Consensus.Figures;
using Cluster.Model;
using Cluster.Pinset.SystemRecords;
using static Cluster.Consensus.Tests.TestPeer;
using Api = Cluster.Contracts.Api.V1;

namespace Cluster.Consensus.Tests.Placement;

/// <summary>Allocation needs the tag "group", which peer 1 lacks.</summary>
public sealed class PeerDescriptionTests : IAsyncLifetime
{
    private readonly MoveFixture _moves = new(MoveFixture.Automatic with { AllocateBy = ["tag:group", "freespace"] }, 0, 1, 2);

    private PeerDescriber Peers => _moves.Peer.Get<PeerDescriber>();

    public ValueTask InitializeAsync()
    {
        Tag(0, "group", "default");
        Tag(2, "group", "default");
        return ValueTask.CompletedTask;
    }

    public async ValueTask DisposeAsync() => await _moves.DisposeAsync();

    [Fact]
    public async Task Errors_and_health_name_a_missing_tag()
    {
        const string Reason = "lacks the tag group, which allocate_by requires";
        Tag(1, "region", "eu");
        Assert.Contains($"\"p1\" {Reason}", await FailAsync(Factors(1, 1) with { Metadata = Rule(PlacementKeys.Only, "region=eu") }));
        Assert.EndsWith($"Peer \"p1\" {Reason}.", await FailAsync(Factors(3, 3)));

        // The tag may still be on its way.
        Assert.Empty(FindProblems());
        _moves.Pass(TimeSpan.FromSeconds(70));
        Assert.Contains(Reason, Assert.Single(FindProblems()).Message);
    }

    [Fact]
    public void A_peer_whose_tags_have_not_arrived_yet_is_not_said_to_lack_one()
    {
        Assert.Equal("has no valid metric tag:group", Peers.Describe(Id(1)).Reason);
        _moves.Pass(TimeSpan.FromSeconds(70));
        Assert.Equal(Api.PeerObstacle.MissingTag, Peers.Describe(Id(1)).Obstacle);
    }

    [Fact]
    public async Task A_description_tells_a_drain_from_an_outage()
    {
        await _moves.Peer.ForceAsync(new ClusterJob(ClusterJobType.Drain, Id(0)).ToPin());
        _moves.Kill(2);
        Assert.Equal(("is being drained", "is offline"), (Peers.Describe(Id(0)).Reason, Peers.Describe(Id(2)).Reason));
    }

    [Fact]
    public void A_description_has_all_tags_of_a_trusted_peer_and_of_another_only_those_with_an_effect()
    {
        Tag(0, "org", "a");
        Tag(2, "org", "b");
        _moves.Peerset.Trusted.Remove(Id(2));
        Assert.Equal(["group", "org"], Peers.Describe(Id(0)).Tags.Keys.Order());
        Assert.Equal(["group"], Peers.Describe(Id(2)).Tags.Keys);
    }

    [Fact]
    public async Task Spaces_around_a_tag_make_no_other_organization()
    {
        Tag(0, "org", "acme");
        Tag(2, "org ", "acme ");
        Assert.Contains("shares org=acme", await FailAsync(Factors(2, 2) with { Metadata = Rule(PlacementKeys.OnePer, "org") }));
    }

    [Theory]
    [InlineData("org", "ACME", "org=ACME and org=acme.")]
    [InlineData("Org", "other", "Org and org.")]
    public void Health_warns_of_tags_that_differ_only_in_case(string name, string value, string text)
    {
        Tag(0, "org", "acme");
        Tag(1, "org", "acme");
        Assert.Empty(FindProblems());
        Tag(2, name, value);
        Assert.Contains(text, Assert.Single(FindProblems()).Message);
    }

    private static Metadata Rule(string key, string value) => Metadata.From([new(key, value)]);

    private IEnumerable<Api.Problem> FindProblems() => TagProblems.Find([.. Peers.DescribeAll()], []);

    private async Task<string> FailAsync(PinOptions options) =>
        (await Assert.ThrowsAsync<ClusterException>(() => _moves.Peer.PinAsync(Request(1, options)))).Message;

    private void Tag(int peer, string name, string value) => _moves.Peer.Metrics.Update(
        [new Metric { Name = "tag:" + name, Peer = Id(peer), Value = value, Valid = true, Expire = long.MaxValue }], []);
}
