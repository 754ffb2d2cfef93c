using System.Security.Cryptography;
using Cluster.CommandLine;
using Cluster.Contracts;
using Cluster.Contracts.V1;
using Cluster.Hosting;
using Cluster.Hosting.Configuration;
using Cluster.Model.Configuration;
using Cluster.Service.Setup;
using Cluster.Supervision;
using Google.Protobuf;
using Grpc.Core;
using Libp2p;

namespace Cluster.Service.Commands;

/// <summary><c>invite</c>: prints the command that joins another machine.</summary>
internal static class InviteCommand
{
    private const string Operation = "creating an invite";
    private const int DefaultPort = 9096;

    private static readonly TimeSpan CallTimeout = TimeSpan.FromSeconds(15);

    public static Option AddressOption => Option.Texts("public name or `ADDRESS` of this machine, with :PORT if that differs", "address");

    public static Command Create() => new("invite", "print the secret command that joins another machine")
    {
        Description = """
            Prints one command with the addresses, mode, IPFS network and secret of the
            running peer's cluster. Run it on each new machine, or pass it as a file:

              ipfs-cluster-service invite > invite.txt
              ipfs-cluster-service daemon --init --with-ipfs --invite-file invite.txt

            A machine in a cloud or behind a router may not know its public address:

              ipfs-cluster-service invite --address one.example.org
            """,
        Options = [AddressOption],
        Arguments = " ",
        MaxArguments = 0,
        Action = CommandContext.WithErrorHandling(RunAsync),
    };

    /// <summary>Returns the invite of a running peer, and the configuration of that peer.</summary>
    public static async Task<(Invite Invite, ClusterConfiguration Configuration)> DraftAsync(
        Invocation invocation, CommandContext context, RunningPeer peer, CancellationToken cancellationToken)
    {
        var (configuration, _) = await ConfigurationFile.LoadAsync(
            context.Folder.Root, invocation.Channels.Environment, checkTlsFiles: false, static _ => { }, cancellationToken);
        var invite = await RequestAsync(peer, configuration.Cluster.Secret, cancellationToken);
        await AddAddressesAsync(invite, invocation.GetStrings("address"), peer, cancellationToken);
        if (invite.Addresses.Count == 0)
            throw new StartupException(Operation, "the peer announces no address: give one with --address");
        if (new KuboRepository(configuration) is { Exists: true } repository)
        {
            invite.IpfsNetwork = repository.ReadNetwork();
            invite.SwarmKey = ByteString.CopyFrom(repository.ReadSwarmKey());
        }

        return (invite, configuration);
    }

    private static async Task<int> RunAsync(Invocation invocation, CommandContext context, CancellationToken cancellationToken)
    {
        using var peer = await RunningPeer.FindAsync(invocation, context, Operation, cancellationToken);
        var (invite, configuration) = await DraftAsync(invocation, context, peer, cancellationToken);
        foreach (var line in Describe(invite, Findings.GetApis(configuration).Any(static api => api.HasPasswords)))
            await invocation.Error.PrintAsync(line + "\n");

        // Unlike an argument, a variable does not show in the list of processes.
        var flags = invite.IpfsNetwork.Length > 0 ? "--init --with-ipfs" : "--init";
        await invocation.Output.PrintAsync(
            $"{SetupOptions.InviteVariable}={InviteCodec.Encode(invite)} ipfs-cluster-service daemon {flags}\n");
        return 0;
    }

    private static async Task<Invite> RequestAsync(RunningPeer peer, ReadOnlyMemory<byte> secret, CancellationToken cancellationToken)
    {
        try
        {
            var request = new DraftInviteRequest { SecretDigest = ByteString.CopyFrom(SHA256.HashData(secret.Span)) };
            var invite = await new SetupService.SetupServiceClient(peer.Channels.For(ServiceName.Consensus))
                .DraftInviteAsync(request, null, CallDeadline.After(CallTimeout), cancellationToken);
            invite.Secret = ByteString.CopyFrom(secret.Span);
            return invite;
        }
        catch (RpcException error)
        {
            throw ToStartupException(error);
        }
    }

    /// <summary>Puts the addresses of the command line first. The others stay, for machines in the same network.</summary>
    private static async Task AddAddressesAsync(
        Invite invite, IReadOnlyList<string> texts, RunningPeer peer, CancellationToken cancellationToken)
    {
        if (texts.Count == 0)
            return;
        PeerInfo self;
        try
        {
            self = await new Contracts.V1.Cluster.ClusterClient(peer.Channels.For(ServiceName.Consensus))
                .IdAsync(new(), null, CallDeadline.After(CallTimeout), cancellationToken);
        }
        catch (RpcException error)
        {
            throw ToStartupException(error);
        }

        var port = self.Addresses.Select(static bytes => Multiaddr.FromBytes(bytes.Span).WithoutPeer())
            .Select(static address => address is { Components.Count: 2 } && address.TryGetTcpEndPoint(out var at) ? at.Port : 0)
            .FirstOrDefault(static port => port > 0, DefaultPort);
        var given = texts.Select(text => InviteAddress.Parse(text, port) ?? throw new StartupException(
            Operation, "--address takes a host name or an IP address, with or without :PORT, or a multiaddress with a TCP port"));
        var id = PeerId.FromBytes(self.Id.Span);
        ByteString[] all = [.. given.Select(address => ByteString.CopyFrom(address.WithPeer(id).Bytes)).Union(invite.Addresses)];
        invite.Addresses.Clear();
        invite.Addresses.Add(all);
    }

    private static StartupException ToStartupException(RpcException error) =>
        new(Operation, error.Status.Detail is { Length: > 0 } text ? text : "the peer does not respond", error);

    private static IEnumerable<string> Describe(Invite invite, bool hasPasswords)
    {
        var addresses = invite.Addresses.Select(static bytes => Multiaddr.FromBytes(bytes.Span).WithoutPeer()).ToList();
        yield return "addresses:    " + string.Join(", ", addresses);
        yield return "mode:         " + invite.Consensus;
        yield return "IPFS network: " + (invite.IpfsNetwork.Length > 0 ? invite.IpfsNetwork : "start an IPFS daemon on the new machine");
        if (addresses.TrueForAll(static address => address.IsLoopback))
        {
            yield return "The cluster listens on loopback, so only peers on this machine can join. For others, add /ip4/0.0.0.0/tcp/9096 "
                + "or /ip6/::/tcp/9096 to cluster.listen_multiaddress, and restart the peer. If that is set already, this machine "
                + "has no network address.";
        }
        else if (addresses.TrueForAll(static address => address.IsPrivate))
        {
            yield return "The addresses are private. To invite a machine in another network, give the public one with --address.";
        }

        if (invite.Protections is { ContentNeedsKey: true })
            yield return "The new peer will ask readers for keys.";
        if (hasPasswords)
            yield return "The invite contains no passwords, so set basic_auth_credentials for the APIs of the new peer yourself.";
        if (invite.TrustedPeers.Count > 0)
            yield return "The new peer can change pins only after its ID is in crdt.trusted_peers of the others.";
        yield return "\nKeep this command secret: it gives full access to the cluster and does not expire. Run it on each new machine:\n";
    }
}
