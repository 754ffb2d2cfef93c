using Cluster.Consensus.Figures;
using Cluster.Contracts;
using Cluster.Contracts.Api.V1;
using Cluster.Hosting;
using Cluster.Hosting.PublicApi;
using Cluster.Testing.Services;
using Microsoft.Extensions.Logging.Abstractions;
using V1 = Cluster.Contracts.V1;

namespace Cluster.Consensus.Tests.PublicApi;

public sealed class OverviewTests
{
    [Theory]
    [InlineData(new[] { 100, 100, 100 }, 1, 1, 300)]
    [InlineData(new[] { 100, 100, 100 }, 2, 2, 150)]
    [InlineData(new[] { 10, 20, 900 }, 2, 2, 30)]
    [InlineData(new[] { 10, 20, 900 }, -1, -1, 10)]
    [InlineData(new[] { 0, 20, 900 }, -1, -1, 0)]
    [InlineData(new[] { 0, 20, 900 }, 2, 3, 20)]
    [InlineData(new[] { 0, 20, 900 }, 3, 3, 0)]
    [InlineData(new int[0], -1, -1, 0)]
    public void Usable_space_is_what_fits_with_the_default_copies(int[] free, int min, int max, long expected)
    {
        var peers = free.Select((bytes, i) =>
            new Peer { IpfsId = $"{i}", State = PeerState.Present, Space = new() { UsedBytes = 5, CapacityBytes = bytes + 5 } }).ToList();
        Peer away = new() { IpfsId = "away", State = PeerState.Unreachable, Space = new() { CapacityBytes = 5000 } };

        Assert.Equal(expected, UsableSpace.Estimate([.. peers, .. peers, away], min, max));
    }

    [Theory]
    [InlineData("", "Unknown")]
    [InlineData("'pins':{'pending':1,'misplaced':1}", "Healthy")]
    [InlineData("'pins':{'healthy':1},'countOutdated':true", "Unknown")]
    [InlineData("'pins':{},'problems':[{'type':'PROBLEM_TYPE_NOT_JOINED','severity':'VERDICT_WARNING'}]", "Warning NotJoined:0")]
    [InlineData("'pins':{'degraded':2,'unavailable':1}", "Critical PinsUnavailable:1 PinsDegraded:2")]
    [InlineData("'pins':{'healthy':3,'unfetched':2}", "Warning PinsUnfetched:2")]
    [InlineData("'pins':{'healthy':3,'lastCopy':2}", "Warning PinsOnLastCopy:2")]
    [InlineData("'pins':{},'peers':[{'space':{'usedBytes':899,'capacityBytes':1000}}]", "Healthy")]
    [InlineData("'peers':[{'space':{'usedBytes':900,'capacityBytes':1000},'counts':{'failed':3}}]", "Warning CopiesFailed:3 PeerFull:90")]
    [InlineData("'peers':[{'id':'away','state':'PEER_STATE_UNREACHABLE'}]", "Critical PeerAway:4")]
    [InlineData("'peers':[{'state':'PEER_STATE_IPFS_DOWN','maintenanceEndTime':'2030-01-01T00:00:00Z'}]", "Warning IpfsDown:0")]
    [InlineData("'pins':{},'peers':[{'state':'PEER_STATE_UNREACHABLE','tags':{'volunteer':'20000000'}}]", "Healthy")]
    [InlineData("'pins':{},'peers':[{'state':'PEER_STATE_IPFS_DOWN','tags':{'volunteer':'20000000'}}]", "Healthy")]
    [InlineData("'peers':[{'id':'away','state':'PEER_STATE_UNREACHABLE','tags':{'volunteer':'20000000'}}]", "Warning PeerAway:4")]
    [InlineData("'peers':[{'id':'away','state':'PEER_STATE_PRESENT'}]", "Warning NotCounted:0")]
    [InlineData("'peers':[{'id':'old','state':'PEER_STATE_LEGACY'}]", "Warning CopiesFailed:5")]
    [InlineData("'jobs':[{'type':'JOB_TYPE_REPAIR','progress':{'blockedPins':6}}]", "Warning JobBlocked:6")]
    public void The_verdict_claims_only_what_is_checked(string fields, string expected)
    {
        var overview = Overview.Parser.ParseJson("{" + fields.Replace('\'', '"') + "}");
        PeerCopies[] copies =
            [new() { Peer = new() { Id = "away" }, Absent = 4, Error = "no pings" }, new() { Peer = new() { Id = "old" }, Failed = 5 }];
        ProblemFinder.Judge(overview, copies, new() { Possible = true }, []);
        Assert.Equal(expected, overview.Verdict + string.Concat(overview.Problems.Select(problem => $" {problem.Type}:{problem.Count}")));
    }

    [Theory]
    [InlineData(V1.Role.Pin, false, "pin")]
    [InlineData(V1.Role.Read, true, "read")]
    [InlineData(V1.Role.Unspecified, true, "admin")]
    public async Task Role_pin_and_a_brief_request_learn_nothing_of_the_cluster(V1.Role role, bool brief, string name)
    {
        // The service has none of the parts that know the cluster.
        var settings = new ClusterOptions { DefaultReplication = new(-1, -1), DisableRepinning = true };
        var steps = new ApiSteps(TimeProvider.System, NullLogger.Instance);
        await using var server = await GrpcTestServer.StartAsync(
            new OverviewApiService(null!, null!, null!, null!, settings, null!, null!, steps, TimeProvider.System));
        var overview = await new OverviewService.OverviewServiceClient(server.Channel)
            .GetOverviewAsync(new() { Brief = brief }, headers: [CallerHeader.Create(new() { User = "anna", Role = role })]);

        var expected = new Overview { CreateTime = overview.CreateTime, MinCopies = -1, MaxCopies = -1 };
        expected.Caller = new() { User = "anna", Role = name };
        expected.Release = Cluster.Hosting.Release.Description;
        Assert.Equal(expected, overview);
    }

    [Theory]
    [InlineData("crdt", "peers drain away")]
    [InlineData("raft", "peers rm away")]
    public void The_problem_of_a_dead_machine_says_how_to_dismiss_it(string mode, string command)
    {
        var overview = new Overview { Consensus = mode, Peers = { new Peer { Id = "away", State = PeerState.Unreachable } } };
        ProblemFinder.Judge(overview, [], null, []);
        Assert.Contains(command, Assert.Single(overview.Problems).Message, StringComparison.Ordinal);
    }

    [Fact]
    public void An_ordered_collection_that_waits_names_the_peer_and_its_uploads()
    {
        var figures = new Contracts.V1.PeerFigures
        {
            Peer = new() { Id = Google.Protobuf.ByteString.CopyFrom(0, 0), Name = "two" },
            Counts = new() { AwaitedUploads = new() { Count = 2, OldestSeconds = 90 } },
        };

        var problem = Assert.Single(ProblemFinder.FindWaitingCollections([figures]));

        Assert.Equal((ProblemType.CollectionWaits, 2), (problem.Type, problem.Count));
        Assert.Contains("waits on two for 2 uploads, of which the first began 90 s ago", problem.Message, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(0, 0, false)]
    [InlineData(3, 2, false)]
    [InlineData(3, 1, true)]
    [InlineData(4, 2, true)]
    public void Changes_are_called_refused_only_without_a_majority(int members, int responding, bool isRefused) =>
        Assert.Equal(isRefused, ProblemFinder.FindLostMajority(members, responding) is { Severity: Verdict.Critical });

    [Fact]
    public void Too_few_peers_and_a_failed_count_are_problems()
    {
        var overview = new Overview { Pins = new() };
        ProblemFinder.Judge(overview, [], new() { Needed = 3 }, ["broken"]);
        Assert.Equal([ProblemType.TooFewPeers, ProblemType.NotCounted], overview.Problems.Select(problem => problem.Type));
    }

    [Fact]
    public void The_time_left_follows_the_bytes_and_is_withdrawn_in_a_stall()
    {
        var estimator = new ProgressEstimator();
        var start = DateTimeOffset.UnixEpoch;
        Assert.Null(estimator.Observe(start, 10, 1000).TimeLeft);
        var progress = estimator.Observe(start.AddSeconds(10), 5, 900);
        Assert.Equal((90, 10, 1000), (progress.TimeLeft.Seconds, progress.TotalPins, progress.TotalBytes));
        Assert.Equal(10, progress.BytesPerSecond);
        Assert.NotNull(estimator.Observe(start.AddSeconds(39), 5, 900).TimeLeft);

        var stalled = estimator.Observe(start.AddSeconds(40), 5, 900);
        Assert.Equal((null, 0, 10), (stalled.TimeLeft, stalled.BytesPerSecond, stalled.StallTime.Seconds));
        Assert.NotNull(estimator.Observe(start.AddSeconds(50), 5, 800).TimeLeft);
    }

    [Fact]
    public void Pins_that_get_blocked_are_no_progress()
    {
        var estimator = new ProgressEstimator();
        estimator.Observe(DateTimeOffset.UnixEpoch, 10, 1000);
        var progress = estimator.Observe(DateTimeOffset.UnixEpoch.AddSeconds(2), 10, 100, blocked: 9);
        Assert.Equal((null, 0), (progress.TimeLeft, progress.BytesPerSecond));
    }

    [Fact]
    public void The_command_line_shows_the_rate_of_a_repair_and_the_time_left()
    {
        var estimator = new ProgressEstimator();
        var start = DateTimeOffset.UnixEpoch;
        Assert.Contains("\nJob    automatic repair: 10 pins (900 MB) left; ask again for the rate\n", Format(0, 10, 900_000_000));
        Assert.Contains("\nJob    automatic repair: 9 pins (875 MB) left at 250 kB/s, done in 58m\n", Format(100, 9, 875_000_000));

        string Format(int seconds, long pins, long bytes)
        {
            var progress = estimator.Observe(start.AddSeconds(seconds), pins, bytes);
            var overview = new Overview { Jobs = { new Job { Type = JobType.Repair, Automatic = true, Progress = progress } } };
            return Ctl.Output.OverviewOutput.Format(overview, Model.GoTime.FromUnix(1_700_000_000), width: 120);
        }
    }

    [Fact]
    public void Failures_that_differ_in_CIDs_and_numbers_are_one_group()
    {
        var failures = new FailureGrouper(maxCids: 1);
        failures.TryAdd(CreateFailure("context canceled"));
        failures.TryAdd(CreateFailure("bafkqaaa needs 1.5 GB", 20));
        failures.TryAdd(CreateFailure("QmUNLLsPACCz1vLxQVkXqqLX5R1X345qqfHbsf67hvA3Nn needs 30 GB", 10));
        Assert.Equal(
            [("bafkqaaa needs 1.5 GB", "pin_error", 2, 1, 10), ("context canceled", "pin_error", 1, 1, 1)],
            failures.Build().Groups.Select(group => (group.Cause, group.Status, group.Count, group.Cids.Count, group.FirstTime.Seconds)));
    }

    [Fact]
    public void Copies_and_causes_of_failures_are_bounded()
    {
        var failures = new FailureGrouper(FailureGrouper.MaxCopies);
        Assert.All(Enumerable.Range(0, 10_000), number => Assert.True(failures.TryAdd(CreateFailure(new string('!', number % 600)))));
        Assert.False(failures.TryAdd(CreateFailure("one more")));
        Assert.True(failures.Build() is { Count: 10_000, Truncated: true, Groups: [{ Cause: "other causes" }, ..] and { Count: 101 } });
    }

    [Theory]
    [InlineData(typeof(V1.PeerPresence), typeof(PeerState))]
    [InlineData(typeof(V1.PinHealth), typeof(Contracts.Api.V1.PinHealth))]
    [InlineData(typeof(V1.CopyState), typeof(CopyHealth))]
    [InlineData(typeof(V1.OrderType), typeof(JobType))]
    [InlineData(typeof(V1.MoveStage), typeof(Contracts.Api.V1.MoveStage))]
    public void Enums_that_are_cast_have_the_same_numbers(Type service, Type api) =>
        Assert.All(Enum.GetNames(service), name => Assert.Equal((int)Enum.Parse(service, name), (int)Enum.Parse(api, name)));

    private static V1.GlobalPinInfo CreateFailure(string error, long seconds = 1)
    {
        var copy = new V1.PinInfo { Peer = TestPeer.Self.ToByteString(), Status = V1.TrackerStatus.PinError, Error = error };
        copy.Timestamp = new() { Seconds = seconds };
        var absent = new V1.PinInfo { Status = V1.TrackerStatus.ClusterError };
        return new() { Cid = ApiFields.ParseCid("bafkqaaa", "cid"), Peers = { copy, absent } };
    }
}
