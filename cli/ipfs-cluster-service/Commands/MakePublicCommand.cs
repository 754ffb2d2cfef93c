using System.ComponentModel;
using System.Text.Json.Nodes;
using Cluster.CommandLine;
using Cluster.Hosting;
using Cluster.Hosting.Configuration;
using Cluster.Hosting.Stores;
using Cluster.Model;
using Cluster.Model.Configuration;
using Cluster.Pinset;
using Cluster.Service.State;
using Cluster.Storage;
using Cluster.Supervision;
using Libp2p;

namespace Cluster.Service.Commands;

/// <summary><c>make-public</c>: moves the peer's own Kubo to the public IPFS network.</summary>
internal static class MakePublicCommand
{
    private const string Operation = "making the peer public";

    private const string Question = "Anyone will be able to fetch all that this peer stores, now and later. This cannot be undone.";

    public static Command Create() => new("make-public", "move a stopped peer's own Kubo to the public IPFS network")
    {
        Description = """
            Publishes all content of this peer, and lets it fetch from the whole IPFS
            network. It asks first. It refuses if the cluster has users, whose files would
            be published, or other members, which could no longer reach this Kubo. To move
            a whole cluster, stop all its peers and run it with --force on each.

              ipfs-cluster-service make-public
            """,
        Arguments = " ",
        MaxArguments = 0,
        Options = [Option.Boolean("do not ask, and go on beside users and other members", "force", "f"), OfflinePeer.ConsensusOption],
        Action = CommandContext.WithErrorHandling(RunAsync),
    };

    private static async Task<int> RunAsync(Invocation invocation, CommandContext context, CancellationToken cancellationToken)
    {
        PeerOwner.Assume(context.Folder, invocation.Error.WriteLine);
        using var held = ExecutionLock.Acquire(context.Folder.Root);
        var peer = await OfflinePeer.LoadAsync(invocation, context, invocation.Text("consensus"), cancellationToken);
        var repository = new KuboRepository(peer.Configuration);
        new StoreCheck(peer.Configuration, repository.Root).Require();
        if (!repository.Exists)
            throw new StartupException(Operation, $"{repository.Root} has no repository: only the Kubo of --with-ipfs can be moved");
        if (repository.ReadNetwork() == IpfsNetworks.Public)
        {
            await invocation.Output.PrintAsync("This peer is in the public IPFS network already.\n");
            return 0;
        }

        if (repository.IsLocked())
            throw new StartupException(Operation, $"a Kubo is running in {repository.Root}: stop it first");
        try
        {
            var binary = KuboSetup.FindBinary(peer.Configuration, invocation.Channels.Environment);
            if (!invocation.Boolean("force"))
            {
                RequireSolitude(peer, context, cancellationToken);
                if (!await Confirmation.ConfirmAsync(invocation, Question, cancellationToken))
                    return 1;
            }

            await repository.UpgradeAsync(binary, invocation.Error.WriteLine, cancellationToken);
            ForgetNetwork(context.Folder);
            await repository.MakePublicAsync(binary, cancellationToken);
        }
        catch (Exception error) when (error is IOException or UnauthorizedAccessException or Win32Exception or StorageException)
        {
            throw new StartupException(Operation, error.Message, error);
        }

        await invocation.Output.PrintAsync(
            "This peer joins the public IPFS network at its next start. Start it without --ipfs-network and CLUSTER_KUBO_NETWORK.\n");
        return 0;
    }

    /// <summary>Refuses if the decision concerns others. A stopped peer cannot ask its members, so it takes them all for private.</summary>
    private static void RequireSolitude(OfflinePeer peer, CommandContext context, CancellationToken cancellationToken)
    {
        using var database = peer.OpenDatabase(context.Loggers.CreateLogger("service"), cancellationToken);
        var pinset = PinStore.Open(database);
        if (pinset.Access.Current.Users.Count > 0)
        {
            throw new StartupException(
                Operation, "the cluster has users, and their files would be published too. If they all agree, add --force");
        }

        var path = peer.Configuration.Cluster.PeerstorePath;
        var known = (File.Exists(path) ? File.ReadAllLines(path) : [])
            .Select(static line => Multiaddr.TryParse(line.Trim(), out var address, out _) ? address.PeerId : null).OfType<PeerId>();
        using var snapshot = pinset.CreateSnapshot();
        if (known.Union(snapshot.GetAllocatedPeers()).Any(id => id != peer.Id))
        {
            throw new StartupException(
                Operation,
                "the cluster has other members. This peer would publish their content, and the private ones could no longer reach its "
                + "Kubo. To move the whole cluster, stop all its peers and run this command with --force on each");
        }
    }

    /// <summary>Removes <c>kubo.network</c> from the settings. The repository then decides, whether or not the move completes.</summary>
    private static void ForgetNetwork(ConfigurationFolder folder)
    {
        var settings = JsonNode.Parse(TextFileDecoder.Decode(File.ReadAllBytes(folder.Configuration)));
        if (settings?["kubo"] is JsonObject kubo && kubo.Remove("network"))
            ConfigurationFolder.WriteSecret(folder.Configuration, settings + "\n");
    }
}
