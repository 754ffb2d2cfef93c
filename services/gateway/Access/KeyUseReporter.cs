using Cluster.Contracts.V1;
using Cluster.Gateway.Clients;
using Grpc.Core;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;

namespace Cluster.Gateway.Access;

/// <summary>Tells consensus which keys are in use. It sleeps while none is.</summary>
internal sealed class KeyUseReporter(ServiceClients peer, KeyUseLog uses, ILogger logger) : BackgroundService
{
    // The uses within this time share a call.
    private static readonly TimeSpan Delay = TimeSpan.FromSeconds(1);

    protected override async Task ExecuteAsync(CancellationToken stoppingToken)
    {
        while (await uses.Unreported.WaitToReadAsync(stoppingToken))
        {
            await Task.Delay(Delay, peer.Time, stoppingToken);
            var request = new ReportKeyUsesRequest();
            while (uses.Unreported.TryRead(out var id))
                request.KeyIds.Add(id);
            try
            {
                await peer.UnaryAsync(
                    "ReportKeyUses", call => peer.Access.ReportKeyUsesAsync(request, call), ServiceClients.CallDeadline, stoppingToken);
            }
            catch (RpcException error)
            {
                stoppingToken.ThrowIfCancellationRequested();
                KeyLog.UsesNotReported(logger, request.KeyIds.Count, error.Status.Detail);
            }
        }
    }
}
