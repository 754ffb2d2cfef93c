using Cluster.CommandLine;
using Cluster.Contracts.V1;
using Cluster.Hosting;
using Grpc.Core;
using Grpc.Health.V1;

namespace Cluster.Service.Commands;

/// <summary>
/// <c>health</c>: asks the <c>grpc.health.v1</c> of each service, for probes that cannot reach its Unix socket.
/// </summary>
internal static class HealthCommand
{
    private static readonly TimeSpan timeout = TimeSpan.FromSeconds(5);

    public static Command Create() => new("health", "check that all services of the running peer respond")
    {
        Description = "Prints the health of each service. The exit code is 1 unless all of them are serving.",
        Options = [Option.Boolean("also check that the peer is ready: it has started, and its IPFS daemon was there", "ready")],
        Arguments = " ",
        MaxArguments = 0,
        Action = CommandContext.WithErrorHandling(RunAsync),
    };

    private static async Task<int> RunAsync(Invocation invocation, CommandContext run, CancellationToken cancellationToken)
    {
        using var peer = await RunningPeer.FindAsync(invocation, run, "checking the services", cancellationToken);
        var options = new CallOptions(deadline: DateTime.UtcNow + timeout, cancellationToken: cancellationToken);
        var checks = ServiceName.All.Select(service => (Name: service.ToString(), Fault: FindFaultAsync(async () =>
        {
            var answer = await new Health.HealthClient(peer.Channels.For(service)).CheckAsync(new HealthCheckRequest(), options);
            return answer.Status == HealthCheckResponse.Types.ServingStatus.Serving ? null : "not serving";
        }))).ToList();
        ReadyResponse? readiness = null;
        var asking = FindFaultAsync(async () =>
        {
            var consensus = new Contracts.V1.Cluster.ClusterClient(peer.Channels.For(ServiceName.Consensus));
            readiness = await consensus.ReadyAsync(new ReadyRequest(), options);
            return readiness.Ready ? null : $"waiting for {readiness.WaitingFor}";
        });
        if (invocation.Boolean("ready"))
            checks.Add(("peer", asking));

        var healthy = true;
        foreach (var (name, fault) in checks)
        {
            healthy &= await fault is null;
            await invocation.Output.PrintAsync($"{name}: {await fault ?? "ok"}\n");
        }

        await asking;
        if (readiness is { HasListIndexPercent: true, ListIndexPercent: var percent })
            await invocation.Output.PrintAsync($"index: {percent} % built; lists of the Pinning Service API wait for it\n");
        return healthy ? 0 : 1;
    }

    /// <summary>Returns why a check failed, or null.</summary>
    private static async Task<string?> FindFaultAsync(Func<Task<string?>> check)
    {
        try
        {
            return await check();
        }
        catch (RpcException error) when (error.StatusCode == StatusCode.DeadlineExceeded)
        {
            return $"no answer within {timeout.TotalSeconds} s";
        }
        catch (RpcException error)
        {
            return error.Status.Detail;
        }
    }
}
