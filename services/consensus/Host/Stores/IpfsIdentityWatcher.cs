using Cluster.Consensus.Clients;
using Cluster.Hosting.Stores;
using Cluster.Hosting.Workers;

namespace Cluster.Consensus.Stores;

/// <summary>
/// Reports an IPFS daemon of the operator's that comes back with another identity. The peer cannot see the disks of such an IPFS daemon,
/// and a new volume is an ordinary event under an orchestrator, so it goes on.
/// </summary>
internal sealed partial class IpfsIdentityWatcher(
    StoreRecordFile file, IIpfsConnector ipfs, PeerNotices notices, TimeProvider timeProvider, ILogger logger) : IWorker
{
    private static readonly TimeSpan Interval = TimeSpan.FromSeconds(10);

    private IpfsDaemonEntry? _saved;

    public string Name => "ipfs-identity-watcher";

    public async Task<Pace> StepAsync(CancellationToken cancellationToken)
    {
        var known = notices.IpfsDaemon ??= _saved = file.Read().IpfsDaemon;
        if (await ipfs.IdAsync(cancellationToken) is { Error: "", Id: { Length: > 0 } id } && id != known?.Id)
        {
            notices.IpfsDaemon = known is null ? new(id) : new(id, known.Id, timeProvider.GetUtcNow());
            if (notices.IpfsReplacement is { } finding)
                Replaced(logger, finding.Description, finding.Cure);
        }

        if (notices.IpfsDaemon != _saved)
            file.Update(record => record with { IpfsDaemon = notices.IpfsDaemon });
        _saved = notices.IpfsDaemon;
        return Pace.After(Interval);
    }

    [LoggerMessage(9656, LogLevel.Warning, "{Description} {Cure}")]
    private static partial void Replaced(ILogger logger, string description, string cure);
}
