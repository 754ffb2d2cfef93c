using Cluster.Consensus.Clients;
using Cluster.Consensus.Replication;
using Libp2p;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;

namespace Cluster.Consensus.Lifetime;

/// <summary>
/// Waits for consensus, members and IPFS daemon, then reports that the peer is ready. Calls are served meanwhile. With a supervisor, the supervisor logs READY
/// after all services are healthy.
/// </summary>
public sealed class StartupWorker(
    IConsensus consensus, IIpfsConnector daemon, LocalPeer self, Readiness readiness, TimeProvider clock, ILogger logger, bool supervised = false)
    : BackgroundService
{
    private static readonly TimeSpan RetryDelay = TimeSpan.FromSeconds(1);

    /// <summary>The connector may need a moment longer than this service; then a second is too long a wait.</summary>
    private static readonly TimeSpan InitialRetryDelay = TimeSpan.FromMilliseconds(100);

    private const int InitialRetries = 10;

    /// <summary>A step that needs the IPFS daemon, and must precede the first client.</summary>
    public Func<CancellationToken, Task> BeforeReady { get; init; } = static _ => Task.CompletedTask;

    /// <inheritdoc/>
    public override Task StartAsync(CancellationToken cancellationToken)
    {
        ClusterLog.Starting(logger, Hosting.Release.Description);
        ClusterLog.Listening(logger, LocalPeer.Version, string.Join('\n', self.Addresses.Select(a => $"        {a}")));
        return base.StartAsync(cancellationToken);
    }

    /// <inheritdoc/>
    protected override async Task ExecuteAsync(CancellationToken stoppingToken)
    {
        try
        {
            readiness.SetWaitingFor("consensus");
            await consensus.ReadyAsync(stoppingToken);
            await LogMembersAsync(stoppingToken);
            readiness.SetWaitingFor("IPFS");
            ClusterLog.WaitingForIpfs(logger);
            ClusterLog.IpfsIsReady(logger, await WaitForDaemonAsync(stoppingToken));
            await BeforeReady(stoppingToken);
            readiness.SetReady();
            if (!supervised)
                ClusterLog.Ready(logger);
        }
        catch (OperationCanceledException) when (stoppingToken.IsCancellationRequested)
        {
            // Stopped before it was ready.
        }
        catch (ClusterException) when (consensus.HasExplicitPeerset)
        {
            // The component's own service says why, and ends the peer.
        }
    }

    private async Task LogMembersAsync(CancellationToken cancellationToken)
    {
        ClusterLog.ClusterPeers(logger);
        var others = (await consensus.PeersAsync(cancellationToken)).Where(p => p != self.Id).ToList();
        if (others.Count == 0)
            ClusterLog.ClusterPeer(logger, "No other peers");
        foreach (var peer in others)
            ClusterLog.ClusterPeer(logger, peer.ToString());
    }

    private async Task<string> WaitForDaemonAsync(CancellationToken cancellationToken)
    {
        for (var tries = 1; ; tries++)
        {
            var id = await daemon.IdAsync(cancellationToken);
            if (id.Error.Length == 0 && id.Id.Length > 0)
                return id.Id;

            // One warning every ten seconds, as in v1.1.6.
            if (tries > InitialRetries && (tries - InitialRetries) % 10 == 0)
                ClusterLog.IpfsNotReady(logger, tries - InitialRetries);
            await Task.Delay(tries < InitialRetries ? InitialRetryDelay : RetryDelay, clock, cancellationToken);
        }
    }
}
