using Cluster.Consensus.Census;
using Cluster.Consensus.Copies;
using Cluster.Consensus.Figures;
using Cluster.Consensus.Tests.Placement;
using Cluster.Contracts;
using Cluster.Contracts.Api.V1;
using Grpc.Core;
using static Cluster.Consensus.Tests.Placement.MoveFixture;
using static Cluster.Consensus.Tests.TestPeer;
using V1 = Cluster.Contracts.V1;

namespace Cluster.Consensus.Tests.PublicApi;

public sealed class ReasonTests
{
    [Fact]
    public async Task The_repair_of_a_frozen_IPFS_daemon_waits_until_the_repair_delay_is_over()
    {
        await using var cluster = new MoveFixture(Automatic, 1, 2, 3);
        await cluster.PinAsync([1, 2]);
        cluster.Set(1, CopyState.Absent);
        cluster.Peer.Faults.Observe([], [Id(1)]);
        var due = cluster.Peer.Clock.GetUtcNow() + Automatic.RepairDelay;
        cluster.Pass(TimeSpan.FromMinutes(3));
        var status = Assert.Single(await DescribeAsync(cluster, ProblemType.IpfsDown));
        Assert.Equal((RepairState.Delayed, 1, due), (status.State, status.Pins, status.WaitEndTime.ToDateTimeOffset()));

        cluster.Pass(Automatic.RepairDelay);
        Assert.Equal(RepairState.Queued, Assert.Single(await DescribeAsync(cluster, ProblemType.IpfsDown)).State);
    }

    [Fact]
    public async Task A_pin_whose_only_source_is_dead_is_not_said_to_be_copied()
    {
        await using var cluster = new MoveFixture(Automatic, 1, 2, 3);
        await cluster.PinAsync([1]);
        await cluster.PinAsync([1, 2], count: 2);
        cluster.Set(3, CopyState.Waiting);
        cluster.Kill(1);
        cluster.ReportRoom(2, 1);
        await cluster.RunAsync();
        Assert.Equal("(1) 3", cluster.GetHolders());
        var states = (await DescribeAsync(cluster)).Select(static status => (status.State, status.Pins));
        Assert.Equal([(RepairState.NoSource, 1), (RepairState.Copying, 2)], states);
    }

    [Theory]
    [InlineData("manual", RepairState.Off)]
    [InlineData("full", RepairState.NoRoom)]
    [InlineData("alone", RepairState.NoPeer)]
    [InlineData("maintenance", RepairState.Maintenance)]
    public async Task A_repair_that_does_not_start_names_its_reason(string situation, RepairState expected)
    {
        await using var cluster = new MoveFixture(situation == "manual" ? Manual : Automatic, situation == "alone" ? [1, 2] : [1, 2, 3]);
        await cluster.PinAsync([1, 2]);
        cluster.Kill(1);
        if (situation == "full")
            cluster.ReportRoom(3, 1);
        var peer = new Peer { Id = Id(1).ToString(), MaintenanceEndTime = situation == "maintenance" ? new() { Seconds = 7 } : null };
        var status = Assert.Single(await DescribeAsync(cluster, peer: peer));
        Assert.Equal((expected, peer.MaintenanceEndTime), (status.State, status.WaitEndTime));
    }

    [Fact]
    public async Task A_survey_from_before_the_outage_says_nothing_about_it()
    {
        await using var cluster = new MoveFixture(Automatic, 1, 2, 3);
        await cluster.PinAsync([1, 2]);
        Assert.Empty(await DescribeAsync(cluster));
    }

    [Theory]
    [InlineData(CopyState.Good, true, StopReason.Maintenance)]
    [InlineData(CopyState.Absent, true, StopReason.Maintenance)]
    [InlineData(CopyState.Damaged, true, StopReason.Faulty)]
    [InlineData(CopyState.Absent, false, StopReason.Away)]
    [InlineData(CopyState.Waiting, false, StopReason.Fetching)]
    [InlineData(CopyState.Good, false, StopReason.Unreliable)]
    public void A_refused_stop_names_the_other_holder(CopyState state, bool isInMaintenance, StopReason expected)
    {
        var pin = new PinCensus(Request(1, Factors(2, 2)), default, [new(Id(1), CopyState.Good), new(Id(2), state)]);
        Assert.Equal(new(expected, Id(2)), StopCause.Find(pin, [Id(1)], isInMaintenance ? [Id(2)] : []));
    }

    [Fact]
    public void A_peer_in_maintenance_that_is_no_member_any_more_holds_only_the_pins_on_all_peers()
    {
        var pin = new PinCensus(Request(1, Factors(1, 1)), default, [new(Id(1), CopyState.Good)]);
        var everywhere = pin with { Pin = Request(1, Factors(-1, -1)) };
        Assert.Equal(new(StopReason.NoOtherHolder), StopCause.Find(pin, [Id(1)], [Id(2)]));
        Assert.Equal(new(StopReason.Maintenance, Id(2)), StopCause.Find(everywhere, [Id(1)], [Id(2)]));
    }

    [Fact]
    public void Pages_by_risk_list_each_pin_once_and_the_fewest_copies_first()
    {
        var random = new Random(7);
        var pins = Enumerable.Range(1, 2500)
            .Select(n => new V1.CountedPin { Cid = Cid(n).ToByteString(), Good = random.Next(4), Needed = random.Next(4, 7) }).ToList();
        var listed = new List<CountedPin>();
        for (var count = -1; count != listed.Count;)
        {
            var page = new RiskPage(listed.Count == 0 ? "" : RiskPage.GetToken(listed[^1]));
            page.Add(pins);
            count = listed.Count;
            listed.AddRange(page.Pins.Take(1000).Select(CopyMapper.ToMessage));
        }

        Assert.Equal(pins.Select(static pin => (pin.Good, -pin.Needed)).Order(), listed.Select(static pin => (pin.Good, -pin.Needed)));
        Assert.Distinct(listed.Select(static pin => pin.Cid));
    }

    [Theory]
    [InlineData("x")]
    [InlineData("1.2.x")]
    [InlineData("-1.2.bafkqaaa")]
    [InlineData("1.99999999999.bafkqaaa")]
    public void A_wrong_token_of_such_a_page_is_refused(string token) =>
        Assert.Equal(StatusCode.InvalidArgument, Assert.ThrowsAny<RpcException>(() => new RiskPage(token)).StatusCode);

    /// <summary>Returns what an overview says about the repair of peer 1.</summary>
    private static async Task<IList<RepairStatus>> DescribeAsync(
        MoveFixture cluster, ProblemType type = ProblemType.PeerAway, Peer? peer = null)
    {
        peer ??= new Peer { Id = Id(1).ToString() };
        var problem = new Problem { Type = type, Peer = new() { Id = peer.Id }, Count = 1 };
        var overview = new Overview { Pins = new() { Degraded = 1 }, Peers = { peer }, Problems = { problem } };
        cluster.Peer.Get<RepairOutlook>().AddTo(overview, await cluster.Survey.SurveyAutomaticRepairAsync(default));
        return problem.Repairs;
    }
}
