using Cluster.CommandLine;
using Cluster.Contracts.V1;
using Cluster.Hosting;
using Grpc.Core;

namespace Cluster.Service.Commands;

/// <summary><c>log-level</c>: changes the log levels of the running peer.</summary>
internal static class LogLevelCommand
{
    private const string purpose = "changing the log levels";

    /// <summary>Waiting for a service that restarts, too.</summary>
    private static readonly TimeSpan timeout = TimeSpan.FromSeconds(10);

    public static Command Create() => new("log-level", "change the log levels of the running peer")
    {
        Arguments = "<levels>",
        Description = """

            Takes the levels of --loglevel. They last until a service restarts.

            Example:
              ipfs-cluster-service log-level info,crdt:debug

            """,
        Action = CommandContext.WithErrorHandling(RunAsync),
    };

    private static async Task<int> RunAsync(Invocation invocation, CommandContext run, CancellationToken cancellationToken)
    {
        if (invocation.Arguments.Count != 1)
            throw new StartupException(purpose, "one argument is needed, for example \"debug\" or \"info,crdt:debug\"");
        using var peer = await RunningPeer.FindAsync(invocation, run, purpose, cancellationToken);
        var request = new SetLogLevelsRequest { Levels = invocation.Argument(0) };
        try
        {
            await Task.WhenAll(ServiceName.All.Select(service => new ServiceInfo.ServiceInfoClient(peer.Channels.For(service))
                .SetLogLevelsAsync(request, deadline: DateTime.UtcNow + timeout, cancellationToken: cancellationToken).ResponseAsync));
        }
        catch (RpcException error)
        {
            throw new StartupException(purpose, error.Status.Detail, error);
        }

        return 0;
    }
}
