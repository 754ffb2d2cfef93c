using Cluster.Consensus.PeerRpc;
using Libp2p;
using Microsoft.Extensions.Hosting;

namespace Cluster.Consensus.Lifetime;

/// <summary>Serves the peer RPC while the service runs. Started before the host listens: the first caller is served already.</summary>
public sealed class PeerRpcHostedService(Libp2pHost host, PeerRpcDependencies parts) : IHostedService, IDisposable
{
    private PeerRpcServer? _endpoint;

    /// <inheritdoc/>
    public Task StartAsync(CancellationToken cancellationToken)
    {
        _endpoint = new PeerRpcServer(host, parts);
        return Task.CompletedTask;
    }

    /// <inheritdoc/>
    public Task StopAsync(CancellationToken cancellationToken)
    {
        Dispose();
        return Task.CompletedTask;
    }

    /// <inheritdoc/>
    public void Dispose()
    {
        _endpoint?.Dispose();
        _endpoint = null;
    }
}
