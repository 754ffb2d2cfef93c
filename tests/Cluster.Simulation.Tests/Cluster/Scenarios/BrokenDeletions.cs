using Cluster.Contracts.V1;
using Cluster.Tracker;
using Cluster.Tracker.Deletion;
using Google.Protobuf;
using Grpc.Core;

namespace Cluster.Simulation.Tests.Clusters;

/// <summary>Breaks the clauses of the deletion rule, and the evidence on which it relies.</summary>
internal static class BrokenDeletions
{
    public static TrackerOptions Break(this TrackerOptions options, BrokenFeature feature) => feature switch
    {
        BrokenFeature.BelievesFutureDates => options with { ClockTolerance = TimeSpan.FromDays(3650) },
        BrokenFeature.KeepsNoReserve => options with { MaxExtraPins = 0 },
        BrokenFeature.ReleasesUnconfirmed => options.Distort(facts => facts with { Unconfirmed = null }),
        BrokenFeature.BelievesMarks => options.Distort(facts => facts with { MatchesPinset = true }),
        BrokenFeature.ChangesVoidNothing => options.Distort(
            facts => facts.IsVoid ? facts with { IsVoid = false, MatchesPinset = true } : facts),
        BrokenFeature.MajorityNeverWaits => options.Distort(facts => facts with { IsUrgent = true }),
        BrokenFeature.IgnoresGrace => options.Distort(facts => facts with { IsInGrace = false }),
        BrokenFeature.IgnoresRetention => options.Distort(facts => facts with { IsInRetention = false }),
        BrokenFeature.IgnoresUpdates => options.Distort(facts => facts with { IsNeededByUpdate = false }),
        _ => options,
    };

    /// <summary>Returns the services that take the place of those of the product.</summary>
    public static object[] CreateServices(BrokenFeature feature) => feature switch
    {
        BrokenFeature.CollectionsTrustPinList => [new NoKeptRoots()],
        BrokenFeature.SweepsUploadsByAge => [new NoOpenUploads(), new CarelessJudge()],
        BrokenFeature.SettlesWithoutSender => [new NoOpenUploads()],
        BrokenFeature.MakesNoRound => [new EmptyRound()],
        _ => [],
    };

    /// <summary>Removes the position of the asking peer from a request for confirmations.</summary>
    public static byte[] DropPosition(byte[] request) =>
        new ConfirmCopiesRequest(ConfirmCopiesRequest.Parser.ParseFrom(request)) { Position = ByteString.Empty }.ToByteArray();

    private static TrackerOptions Distort(this TrackerOptions options, Func<DeletionFacts, DeletionFacts> change) =>
        options with { DeletionRule = facts => DeletionRule.FindObstacle(change(facts)) };

    private sealed class NoKeptRoots : KeptRootService.KeptRootServiceBase
    {
        public override Task ListKeptRoots(
            Empty request, IServerStreamWriter<UnpinnedRoots> responseStream, ServerCallContext context) => Task.CompletedTask;

        public override Task ListUnpinnedRoots(
            Empty request, IServerStreamWriter<UnpinnedRoots> responseStream, ServerCallContext context) => Task.CompletedTask;
    }

    private sealed class NoOpenUploads : SettlingService.SettlingServiceBase
    {
        public override Task<OpenUploads> SettleUploads(SettleUploadsRequest request, ServerCallContext context) =>
            Task.FromResult(new OpenUploads());
    }

    private sealed class CarelessJudge : SpareService.SpareServiceBase
    {
        public override Task<JudgeUploadsResponse> JudgeUploads(JudgeUploadsRequest request, ServerCallContext context) =>
            Task.FromResult(new JudgeUploadsResponse
            {
                Deletable = { request.Uploads.Where(each => each.KeptSeconds >= TimeSpan.SecondsPerHour).Select(each => each.Root) },
            });
    }

    private sealed class EmptyRound : RoundService.RoundServiceBase
    {
        public override Task<MakeRoundResponse> MakeRound(MakeRoundRequest request, ServerCallContext context) =>
            Task.FromResult(new MakeRoundResponse { HasMajority = true });
    }
}
