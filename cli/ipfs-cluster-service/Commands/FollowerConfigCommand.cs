using Cluster.CommandLine;
using Cluster.Contracts;
using Cluster.Contracts.V1;
using Cluster.Hosting;
using Cluster.Model.Configuration;
using Cluster.Service.Setup;
using Grpc.Core;

namespace Cluster.Service.Commands;

/// <summary><c>follower-config</c>: prints the file that followers fetch, unless it would make them administrators.</summary>
internal static class FollowerConfigCommand
{
    private const string Operation = "writing the configuration for followers";

    private static readonly TimeSpan CallTimeout = TimeSpan.FromSeconds(30);

    public static Command Create() => new("follower-config", "print the configuration to publish for followers")
    {
        Description = """
            Prints the file that volunteers give to ipfs-cluster-follow. It contains the
            cluster's secret, so the command refuses while any of your peers trusts every
            peer that has the secret.

              ipfs-cluster-service follower-config --address one.example.org > photos.json
            """,
        Arguments = " ",
        MaxArguments = 0,
        Options = [InviteCommand.AddressOption, Option.Boolean("accept trusted peers that are offline or too old to ask", "force", "f")],
        Action = CommandContext.WithErrorHandling(RunAsync),
    };

    private static async Task<int> RunAsync(Invocation invocation, CommandContext context, CancellationToken cancellationToken)
    {
        using var peer = await RunningPeer.FindAsync(invocation, context, Operation, cancellationToken);
        var (invite, _) = await InviteCommand.DraftAsync(invocation, context, peer, cancellationToken);
        if (FollowerFile.FindObstacle(invite, await ReadFiguresAsync(peer, cancellationToken), invocation.Boolean("force")) is { } obstacle)
            throw new StartupException(Operation, obstacle);
        await invocation.Output.PrintAsync(FollowerFile.Format(invite) + "\n");
        if (invite.IpfsNetwork is IpfsNetworks.Private or IpfsNetworks.Local)
            await invocation.NoteAsync("followers cannot fetch content from outside the public IPFS network: see \"make-public --help\".");
        if (!FollowerFile.ListAddresses(invite).Any(static address => address.WithoutPeer() is { IsPrivate: false, IsLoopback: false }))
            await invocation.NoteAsync("the addresses are private. For followers in other networks, give the public one with --address.");
        return 0;
    }

    private static async Task<IReadOnlyList<PeerFigures>> ReadFiguresAsync(RunningPeer peer, CancellationToken cancellationToken)
    {
        try
        {
            var client = new FiguresService.FiguresServiceClient(peer.Channels.For(ServiceName.Consensus));
            return (await client.GetFiguresAsync(new(), null, CallDeadline.After(CallTimeout), cancellationToken)).Peers;
        }
        catch (RpcException error)
        {
            throw new StartupException(Operation, $"the peers cannot be asked whom they trust: {error.Status.Detail}", error);
        }
    }
}
