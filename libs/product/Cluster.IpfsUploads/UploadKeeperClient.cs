using Cluster.Contracts.V1;
using Cluster.Hosting.Clients;
using Libp2p.Transfers;
using Microsoft.Extensions.Logging;

namespace Cluster.IpfsUploads;

/// <summary>The connector as another service reaches it, whose blocks go straight to the IPFS daemon. Thread-safe.</summary>
internal sealed class UploadKeeperClient(Connector.ConnectorClient connector, ILiveness liveness, TimeProvider timeProvider, ILogger logger)
    : IUploadKeeper
{
    /// <inheritdoc/>
    public async Task<IAdmittedUpload> AdmitAsync(bool isSmall, CancellationToken cancellationToken)
    {
        var upload = new UploadReporter(connector, liveness, timeProvider, logger);
        try
        {
            await upload.BeginAsync(cancellationToken);
            return upload;
        }
        catch
        {
            upload.Dispose();
            throw;
        }
    }

    /// <inheritdoc/>
    public Task HealAsync(HealUploadRequest request, CancellationToken cancellationToken) =>
        liveness.CallAsync(options => connector.HealUploadAsync(request, options), timeProvider, cancellationToken);
}
