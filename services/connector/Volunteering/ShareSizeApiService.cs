using Cluster.Connector.Services;
using Cluster.Connector.Space;
using Cluster.Contracts;
using Cluster.Contracts.V1;
using Cluster.Hosting.Workers;
using Grpc.Core;
using Ipld;
using KuboRpc;

namespace Cluster.Connector.Volunteering;

/// <summary>The contract <c>ShareSizeService</c>.</summary>
internal sealed class ShareSizeApiService(
    KuboClient kubo, string repository, long budget, TimeProvider timeProvider, IHostApplicationLifetime application, ILogger logger)
    : ShareSizeService.ShareSizeServiceBase
{
    private const ulong MinUnit = 512;

    private static readonly TimeSpan SamplingTimeout = TimeSpan.FromSeconds(10);

    /// <inheritdoc/>
    public override Task<EstimateDiskSizeResponse> EstimateDiskSize(EstimateDiskSizeRequest request, ServerCallContext context) =>
        GrpcErrors.MapAsync(context, application, ended => EstimateAsync(request.Cid.ToCid(), ended));

    private async Task<EstimateDiskSizeResponse> EstimateAsync(Cid cid, CancellationToken cancellationToken)
    {
        // Kubo's file "version" has a few bytes. The block size that ZFS and NFS report is far more than a small file takes there.
        var unit = Math.Max(MinUnit, FileFootprint.Read(Path.Combine(repository, "version")));
        var estimator = new DiskSizeEstimator(kubo.GetBlockAsync, unit);
        var stated = await kubo.GetStatedSizeAsync(cid, missingOnly: false, cancellationToken);
        var response = new EstimateDiskSizeResponse { Bytes = ulong.CreateSaturating(estimator.RoundUp(stated)) };
        if (cid.Codec != Multicodec.DagPb || stated > (ulong)budget)
            return response;

        var root = await kubo.GetBlockAsync(cid, cancellationToken);
        using var deadline = new Deadline(SamplingTimeout, timeProvider, cancellationToken);
        try
        {
            response.Links.Add(DiskSizeEstimator.GetFingerprints(root));
            response.Bytes = Math.Max(response.Bytes, ulong.CreateSaturating(await estimator.EstimateAsync(cid, root, deadline.Token)));
        }
        catch (Exception error) when (error is IpldDecodeException or InvalidDataException or KuboResponseException)
        {
            // The stated size still counts, and a fetch ends when the repository is full.
            SpaceLog.SizeUnknown(logger, cid, error.Message);
        }

        return response;
    }
}
