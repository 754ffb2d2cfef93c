using Cluster.Contracts.V1;
using Cluster.Hosting;
using Cluster.Hosting.Configuration;
using Cluster.Pinset;
using Grpc.Core;

namespace Cluster.Consensus.Serving;

/// <summary>Tells <c>doctor</c> when the content gateway is the only way in which strangers can read the content of a cluster.</summary>
internal sealed class OpenGatewayDiagnosis(ServiceContext service, PinStore state, ExposureService.ExposureServiceClient connector)
{
    private static readonly TimeSpan CallTimeout = TimeSpan.FromSeconds(5);

    public async Task<Finding?> RunAsync(CancellationToken cancellationToken)
    {
        if (!state.Access.Current.IsClosed || Findings.FindOpenGateway(service.Configuration) is not { } finding)
            return null;
        try
        {
            var response = await connector.ReadExposureAsync(new(), null, DateTime.UtcNow + CallTimeout, cancellationToken);
            return response.Exposure.Network is ExposedNetwork.Private or ExposedNetwork.PresumedPrivate ? finding : null;
        }
        catch (RpcException) when (!cancellationToken.IsCancellationRequested)
        {
            // An IPFS daemon that does not respond gets a finding of its own.
            return null;
        }
    }
}
