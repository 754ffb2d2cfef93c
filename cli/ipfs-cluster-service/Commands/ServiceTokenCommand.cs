using Cluster.CommandLine;
using Cluster.Hosting;
using Cluster.Hosting.Configuration;

namespace Cluster.Service.Commands;

/// <summary><c>service-token</c>: prints the token that the services expect over TCP.</summary>
internal static class ServiceTokenCommand
{
    public static Command Create() => new("service-token", "print the token for gRPC calls to the services over TCP")
    {
        Description = """
            The token gives full control of this peer. Unix sockets need none.

            Example:
              grpcurl -H "authorization: Bearer $(ipfs-cluster-service service-token)" \
                -plaintext 127.0.0.1:9200 ipfscluster.v1.Cluster/Version
            """,
        Arguments = " ",
        MaxArguments = 0,
        Action = CommandContext.WithErrorHandling(RunAsync),
    };

    private static async Task<int> RunAsync(Invocation invocation, CommandContext run, CancellationToken cancellationToken)
    {
        var token = ServiceToken.Load(run.Folder, invocation.Channels.Environment.GetValueOrDefault)
            ?? throw new StartupException("reading the service token", ConfigurationFolder.MayExist(run.Folder.Configuration)
                ? ServiceToken.MissingError
                : $"there is no configuration in {run.Folder.Root}: name the directory of the peer with --config");
        await invocation.Output.PrintAsync(token.Value + "\n");
        return 0;
    }
}
