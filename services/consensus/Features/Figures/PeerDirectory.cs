using Cluster.Consensus.Allocation;
using Cluster.Consensus.Placement;
using Cluster.Contracts;
using Cluster.Contracts.Api.V1;
using Cluster.Hosting.PublicApi;
using V1 = Cluster.Contracts.V1;

namespace Cluster.Consensus.Figures;

/// <summary>Joins the figures of the peers, which all callers share for a second, with the jobs in force. Thread-safe.</summary>
internal sealed class PeerDirectory(
    ClusterFigures cluster, JobRequests requests, PeerDescriber describer, ApiSteps steps, TimeProvider timeProvider,
    IHostApplicationLifetime lifetime)
{
    private readonly SharedResult<V1.GetFiguresResponse> _figures =
        new(() => steps.RunSharedAsync("GetFigures", cluster.ReadAsync, lifetime.ApplicationStopping), 0, timeProvider);

    public async Task<(Peer[] Peers, Job[] Jobs, V1.GetFiguresResponse Figures)> ReadAsync(CancellationToken cancellationToken)
    {
        var figures = await _figures.GetAsync(cancellationToken);
        var request = new V1.ListOrdersRequest { Local = true };
        var orders = await requests.ListAsync(request, cancellationToken);
        Job[] jobs = [.. orders.Entries.Select(JobMapper.ToMessage)];
        var peers = figures.Peers.Select(peer => ToMessage(peer, describer.Describe(peer.Peer.Id.ToPeerId()), jobs))
            .OrderBy(peer => peer.Name, StringComparer.Ordinal).ThenBy(peer => peer.Id, StringComparer.Ordinal);
        return ([.. peers], jobs, figures);
    }

    private static Peer ToMessage(V1.PeerFigures peer, PeerDescription description, Job[] jobs)
    {
        var id = ApiFields.FormatPeer(peer.Peer.Id);
        return new Peer
        {
            Id = id,
            Name = peer.Peer.Name,
            State = (PeerState)peer.Presence,
            Error = peer.Error,
            ErrorCause = OlderPeerErrors.RecognizeStatus(peer.Error).ToName(),
            Local = peer.Local,
            LastSeenTime = peer.LastSeen.ToApi(),
            IpfsId = peer.IpfsPeerId,
            Tags = { peer.Tags },
            Obstacle = description.Obstacle,
            ObstacleText = description.Reason,
            Space = peer.Space is { } space ? new() { UsedBytes = space.RepoSize.ToApi(), CapacityBytes = space.StorageMax.ToApi() } : null,
            Counts = peer.Counts is null ? null : GetCounts(peer),
            GatewayAccess = GatewayAccessRule.GetAccess(peer),
            Draining = jobs.Any(job => job.Peer == id && job.Type == JobType.Drain),
            MaintenanceEndTime = Array.Find(jobs, job => job.Peer == id && job.Type == JobType.Maintenance)?.EndTime,
        };
    }

    private static PeerCounts GetCounts(V1.PeerFigures peer) => new()
    {
        Copies = Math.Max(0, peer.Counts.Scrub.Copies.ToApi() - peer.Counts.Scrub.Pieces.ToApi()),
        Waiting = peer.Counts.Queue.PinQueued.ToApi(),
        Pinning = peer.Counts.Queue.Pinning.ToApi(),
        Unpinning = (peer.Counts.Queue.UnpinQueued + peer.Counts.Queue.Unpinning).ToApi(),
        Failed = peer.GetFailed().GetValueOrDefault().ToApi(),
        OldestScrubTime = OperationFields.FromUnixSeconds(peer.Counts.Scrub.OldestCheckUnixSeconds),
    };
}
