using Cluster.Consensus.Census;
using Cluster.Consensus.Metrics;
using Cluster.Consensus.PeerCalls;
using Cluster.Consensus.Pinning;
using Cluster.Consensus.Replication;
using Cluster.Contracts;
using Cluster.Pinset.SystemRecords;
using Google.Protobuf;
using Grpc.Core;
using Libp2p;
using V1 = Cluster.Contracts.V1;

namespace Cluster.Consensus.Space;

/// <summary>Fetches the report of a sender on its uploads for the local connector, and reports to other peers. Thread-safe.</summary>
public sealed class SettlingApiService(
    IConsensus consensus, MemberPoll poll, RoundApiService rounds, V1.OpenUploadService.OpenUploadServiceClient gateway,
    UploadRecoverer recoverer, MetricCache metrics) : V1.SettlingService.SettlingServiceBase
{
    /// <summary>Any peer may call, because followers receive uploads too.</summary>
    public static PeerMethod<V1.SettleUploadsRequest, V1.OpenUploads> Method { get; } = new()
    {
        Protocol = "/cluster-micro/open-uploads/1.0.0",
        Request = FrameCodec.Of(V1.SettleUploadsRequest.Parser),
        Response = FrameCodec.Of(V1.OpenUploads.Parser),
        MaxStreamsPerPeer = 4,
        Timeout = TimeSpan.FromSeconds(5),
        Access = PeerAccess.Anyone,
    };

    /// <inheritdoc/>
    public override async Task<V1.OpenUploads> SettleUploads(V1.SettleUploadsRequest request, ServerCallContext context)
    {
        var report = await FetchReportAsync(request, context.CancellationToken);
        var response = new V1.OpenUploads { UploadIds = { report.UploadIds }, MayLackRecords = report.MayLackRecords };

        // Any member may have fetched a record before the sender lost it, so a majority is not enough.
        if (report.MayLackRecords)
        {
            var round = await rounds.MakeRoundAsync(context.CancellationToken);
            response.AwaitedMembers.Add(round.Missing.Select(static member => member.Peer));
        }

        return response;
    }

    /// <inheritdoc/>
    public override Task<V1.RecoverUploadsResponse> RecoverUploads(V1.RecoverUploadsRequest request, ServerCallContext context) =>
        recoverer.RecoverAsync(request, context.CancellationToken);

    /// <summary>Responds to a destination. The list comes first, so the position has the record of every upload that it lacks.</summary>
    public async Task<V1.OpenUploads> HandleAsync(PeerId caller, V1.SettleUploadsRequest request, CancellationToken cancellationToken)
    {
        var open = await gateway.ListOpenUploadsAsync(new(), cancellationToken: cancellationToken);
        await consensus.SynchronizeAsync(cancellationToken);
        open.Position = ByteString.CopyFrom(consensus.GetPosition());
        open.MayLackRecords = !request.Marks.All(consensus.State.Continues);
        return open;
    }

    private async Task<V1.OpenUploads> FetchReportAsync(V1.SettleUploadsRequest request, CancellationToken cancellationToken)
    {
        var sender = request.Peer.ToPeerId();
        var answer = await poll.MergeAsync(
            sender, Method, request, static report => report.Position.Memory, PositionWaiter.Timeout, cancellationToken);
        return answer switch
        {
            Responded<V1.OpenUploads>(var report) => report,

            // A peer that lacks the protocol cannot confirm a mark.
            OlderMember<V1.OpenUploads> => new() { MayLackRecords = request.Marks.Count > 0 },
            Unmerged<V1.OpenUploads> => await ReportUnheardAsync("its changes have not arrived yet"),
            Distrusting<V1.OpenUploads>(var error) => await ReportUnheardAsync(error.Message),
            Silent<V1.OpenUploads>(var error) => await ReportUnheardAsync(error.Message),
        };

        async Task<V1.OpenUploads> ReportUnheardAsync(string reason) => await HasLeftAsync(sender, cancellationToken)
            ? new() { MayLackRecords = true }
            : throw new ClusterException(ClusterErrorKind.Unavailable, reason);
    }

    private async Task<bool> HasLeftAsync(PeerId peer, CancellationToken cancellationToken)
    {
        await consensus.SynchronizeAsync(cancellationToken);
        var isDrained = consensus.State.Jobs.All.Any(job => job is { Type: ClusterJobType.Drain, Until: null } && job.Peer == peer);

        // A dead member of Raft stays in the peerset, so its pings decide in both modes.
        return !consensus.IsMember(peer) || !consensus.IsTrusted(peer) || (isDrained && !metrics.Has(peer, "ping"));
    }
}
