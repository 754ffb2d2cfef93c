using Cluster.Hosting;
using Cluster.Hosting.Clients;
using Grpc.Core;
using Grpc.Health.V1;

namespace Cluster.Supervision;

/// <summary>Finds services whose process runs but does not respond. One that has ended is no such case: the supervisor restarts it.</summary>
internal sealed class LivenessCheck(ServiceChannels channels, TimeProvider clock)
{
    /// <summary>Returns the services that accept a call but do not answer it in time.</summary>
    public async Task<IReadOnlyList<ServiceName>> FindUnresponsiveAsync(TimeSpan timeout, CancellationToken cancellationToken)
    {
        var answers = await Task.WhenAll(ServiceName.All.Select(async service => (service, Responds: await RespondsAsync(service, timeout, cancellationToken))));
        return [.. answers.Where(static answer => !answer.Responds).Select(static answer => answer.service)];
    }

    private async Task<bool> RespondsAsync(ServiceName service, TimeSpan timeout, CancellationToken cancellationToken)
    {
        try
        {
            await new Health.HealthClient(channels.For(service)).CheckAsync(
                new HealthCheckRequest(), deadline: clock.GetUtcNow().UtcDateTime + timeout, cancellationToken: cancellationToken);
            return true;
        }
        catch (RpcException error)
        {
            cancellationToken.ThrowIfCancellationRequested();
            return error.StatusCode != StatusCode.DeadlineExceeded;
        }
    }
}
