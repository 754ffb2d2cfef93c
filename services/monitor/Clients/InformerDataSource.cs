using Cluster.Contracts.V1;
using Grpc.Core;
using Microsoft.Extensions.Logging;

namespace Cluster.Monitor.Clients;

/// <summary>Provides informers with data of the other services; null if a service is unavailable.</summary>
public sealed class InformerDataSource(Connector.ConnectorClient connector, Tracker.TrackerClient tracker, ILogger logger)
{
    private volatile bool _isFull;
    private volatile bool _cannotStore;

    /// <summary>Whether the IPFS daemon was unable to write when its repository was last measured.</summary>
    public bool CannotStore => _cannotStore;

    /// <summary>Returns the size of the IPFS repository in bytes.</summary>
    public async Task<(ulong RepoSize, ulong StorageMax)?> RepoSizeAsync(CancellationToken cancellationToken)
    {
        try
        {
            var stat = await connector.RepoStatAsync(new Empty(), cancellationToken: cancellationToken);
            MonitorLog.RepoSize(logger, stat.RepoSize, stat.StorageMax);
            // The size is requested every few seconds.
            _cannotStore = stat.StoreError.Length > 0;
            var isFull = stat.StorageMax <= stat.RepoSize && !_cannotStore;
            if (isFull && !_isFull)
                MonitorLog.NoFreeSpace(logger);
            _isFull = isFull;
            return (stat.RepoSize, stat.StorageMax);
        }
        catch (RpcException failure) when (!cancellationToken.IsCancellationRequested)
        {
            MonitorLog.NotAnswered(logger, "connector", failure.Status.Detail);
            return null;
        }
    }

    /// <summary>Pins that wait for a worker.</summary>
    public async Task<long?> QueueSizeAsync(CancellationToken cancellationToken)
    {
        try
        {
            var size = await tracker.QueueSizeAsync(new Empty(), cancellationToken: cancellationToken);
            return (long)size.PinQueued;
        }
        catch (RpcException failure) when (!cancellationToken.IsCancellationRequested)
        {
            MonitorLog.NotAnswered(logger, "tracker", failure.Status.Detail);
            return null;
        }
    }
}
