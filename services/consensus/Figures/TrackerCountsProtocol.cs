using Cluster.Consensus.Copies;
using Cluster.Consensus.Replication;
using Google.Protobuf;
using Libp2p;
using V1 = Cluster.Contracts.V1;

namespace Cluster.Consensus.Figures;

/// <summary>Requests and serves the counts of trackers. Thread-safe.</summary>
public sealed class TrackerCountsProtocol(
    Libp2pHost host, IConsensus consensus, V1.Tracker.TrackerClient tracker, V1.ScrubService.ScrubServiceClient scrubs) : IHostedService
{
    private const string Protocol = "/cluster-micro/counts/1.0.0";
    private const int MaxStreamsPerPeer = 16;

    /// <inheritdoc/>
    public Task StartAsync(CancellationToken cancellationToken)
    {
        host.Handle(Protocol, (stream, ended) => ScrubProtocols.ServeAsync(host, stream, RespondAsync, ended), MaxStreamsPerPeer);
        return Task.CompletedTask;
    }

    /// <inheritdoc/>
    public Task StopAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    /// <summary>Returns the counts of a peer.</summary>
    /// <exception cref="ClusterException">It does not trust the local peer, or lacks the protocol.</exception>
    public async Task<V1.TrackerCounts> RequestAsync(PeerId peer, CancellationToken cancellationToken)
    {
        if (peer == host.Id)
            return await ReadLocalAsync(cancellationToken);
        try
        {
            var bytes = await ScrubProtocols.RequestAsync(host, peer, Protocol, new V1.Empty(), cancellationToken);
            return V1.TrackerCounts.Parser.ParseFrom(bytes) is { Queue: not null, Scrub: not null } counts
                ? counts
                : throw new ClusterException(ClusterErrorKind.NotTrusted, "it does not trust the contacted peer");
        }
        catch (ProtocolNotSupportedException error)
        {
            throw new ClusterException(ClusterErrorKind.Unimplemented, "its version reports no counts", error);
        }
    }

    private async Task<IMessage> RespondAsync(PeerId caller, byte[] request, CancellationToken cancellationToken) =>
        consensus.IsTrusted(caller) ? await ReadLocalAsync(cancellationToken) : new V1.TrackerCounts();

    private async Task<V1.TrackerCounts> ReadLocalAsync(CancellationToken cancellationToken)
    {
        var deadline = DateTime.UtcNow + ScrubProtocols.RequestTimeout;
        return new V1.TrackerCounts
        {
            Queue = await tracker.QueueSizeAsync(new V1.Empty(), null, deadline, cancellationToken),
            Scrub = await scrubs.ScrubAsync(new V1.ScrubRequest(), null, deadline, cancellationToken),
        };
    }
}
