using System.Net;
using System.Net.NetworkInformation;
using System.Net.Sockets;
using System.Security.Cryptography;
using Cluster.Contracts.V1;
using Cluster.Hosting;
using Cluster.Hosting.Configuration;
using Cluster.Hosting.Stores;
using Cluster.Model;
using Cluster.Model.Configuration;
using Cluster.Service.Commands;
using Cluster.Supervision;
using Libp2p;

namespace Cluster.Service.Setup;

/// <summary>Creates the missing files of a configuration directory for <c>daemon --init</c>. The caller holds its lock.</summary>
internal sealed class PeerSetup(
    ConfigurationFolder folder, SetupOptions options, IReadOnlyDictionary<string, string> environment, Action<string> notify)
{
    private const string InviteSources = SetupOptions.InviteVariable + " or the option that gives the invite";

    /// <summary>The invite that this start follows; null if there is none, or if it is only noted.</summary>
    private Invite? _invite = options.Invite;

    /// <summary>The wishes for the peer's own Kubo, once <see cref="Complete"/> has decided about the invite.</summary>
    public KuboSetupOptions Kubo { get; private set; } = options.Kubo;

    // The addresses of an invite stay here until the peer was ready once. Before that, a Raft peer without them would found a
    // cluster. Later, a Raft peer with them would put its data aside once those members have left.
    private string JoiningPath => GetJoiningPath(folder);

    /// <summary>Writes <c>service.json</c> unless it exists.</summary>
    public void CreateConfiguration()
    {
        if (ConfigurationFolder.MayExist(folder.Configuration))
            return;
        var configuration = Configure();
        CheckInvite(configuration);
        if (options.WithIpfs)
            _ = KuboSetup.FindBinary(configuration, environment);
        if (!KuboSetup.HasRun(configuration))
            RecordInvite(configuration);
        if (!File.Exists(folder.ServiceToken))
            ServiceToken.WriteRandom(folder);
        Write(folder.Configuration, configuration.ToJson());
        notify($"configuration written to {folder.Configuration}.");
    }

    /// <summary>Gives a peer without a pinset the addresses to join, and one that has never run its identity.</summary>
    public void Complete(ClusterConfiguration configuration)
    {
        var hasRun = KuboSetup.HasRun(configuration);
        if (hasRun)
            ReviewInvite(configuration);
        CheckInvite(configuration);
        RecordInvite(configuration);

        // Pins are allocated to the identity, so the loss of one that has data stays an error.
        if (hasRun)
            return;
        try
        {
            _ = IdentityLoader.Load(folder.Root, environment, notify);
        }
        catch (StartupException) when (!ConfigurationFolder.MayExist(folder.Identity))
        {
            Write(folder.Identity, InitCommand.NewIdentity(environment).ToJson());
            notify($"new identity written to {folder.Identity}");
        }
    }

    /// <summary>Returns the addresses that the peer has yet to join, separated by commas; null if there are none.</summary>
    public string? FindPendingJoin() =>
        !File.Exists(JoiningPath) ? null : _invite is { } invite ? FormatAddresses(invite, ',') : File.ReadAllText(JoiningPath);

    public void CompleteJoin() => File.Delete(JoiningPath);

    /// <summary>Gives up a join that has never succeeded, because a Raft peer would go on with it in place of an imported pinset.</summary>
    public static void CancelJoin(ConfigurationFolder folder)
    {
        File.Delete(GetJoiningPath(folder));
        new StoreRecordFile(folder.Root).Update(static record => record with { AwaitsCluster = false });
    }

    private static string GetJoiningPath(ConfigurationFolder folder) => Path.Combine(folder.Root, "joining");

    private static string FormatAddresses(Invite invite, char separator) =>
        string.Join(separator, invite.Addresses.Select(static bytes => Multiaddr.FromBytes(bytes.Span)));

    private static bool HasIpv6Address() => NetworkInterface.GetAllNetworkInterfaces()
        .SelectMany(static network => network.GetIPProperties().UnicastAddresses, static (_, unicast) => unicast.Address)
        .Any(static address => address is { AddressFamily: AddressFamily.InterNetworkV6, IsIPv6LinkLocal: false }
            && !IPAddress.IsLoopback(address));

    private static void Write(string path, string text) =>
        InitCommand.Try("saving the configuration", path, () => ConfigurationFolder.WriteSecret(path, text));

    private static ClusterConfiguration WithInvite(ClusterConfiguration configuration, Invite invite) => configuration with
    {
        Cluster = configuration.Cluster with
        {
            Secret = invite.Secret.Memory,
            Replication = new(invite.ReplicationFactorMin, invite.ReplicationFactorMax),
        },
        Crdt = configuration.Crdt with
        {
            ClusterName = invite.ClusterName,
            TrustAll = invite.TrustedPeers.Count == 0,
            TrustedPeers = [.. invite.TrustedPeers.Select(static bytes => PeerId.FromBytes(bytes.Span))],
        },
    };

    /// <summary>Turns the content gateway on. Its port is four above the REST API's, so that peers on one machine do not collide.</summary>
    private static ClusterConfiguration AddContentApi(ClusterConfiguration configuration)
    {
        if (configuration.RunsContentApi || configuration.RestApi.HttpListenAddresses is not [var rest, ..]
            || !rest.TryGetTcpEndPoint(out var at) || at.Port is 0 or > ushort.MaxValue - 4)
        {
            return configuration.WithContentApi();
        }

        var address = Multiaddr.Parse(FormattableString.Invariant($"/ip4/127.0.0.1/tcp/{at.Port + 4}"));
        return configuration.WithContentApi() with { ContentApi = configuration.ContentApi with { ListenAddresses = [address] } };
    }

    /// <summary>Returns the setting in which an invite differs from the configuration; null if it is one of this peer's cluster.</summary>
    private static string? FindDifference(Invite invite, ClusterConfiguration configuration) =>
        !invite.Secret.Span.SequenceEqual(configuration.Cluster.Secret.Span) ? "secret"
        : invite.Consensus != configuration.Consensus ? "consensus mode"
        : invite.Consensus == "crdt" && invite.ClusterName != configuration.Crdt.ClusterName ? "cluster name"
        : null;

    /// <summary>
    /// Decides whether a peer that has run before follows the invite. A unit keeps its invite for years, so the secret and the members in
    /// it may be outdated. That must not stop a peer that has its pinset.
    /// </summary>
    private void ReviewInvite(ClusterConfiguration configuration)
    {
        if (_invite is not { } invite)
            return;

        // An invite from another member may name this peer too, and a Raft peer would take that for a sign that it has joined.
        var self = IdentityLoader.Load(folder.Root, environment, static _ => { }).Id;
        _invite = invite.Clone();
        _invite.Addresses.Clear();
        _invite.Addresses.Add(invite.Addresses.Where(bytes => Multiaddr.FromBytes(bytes.Span).PeerId != self));
        if (_invite.Addresses.Count > 0 && StoredPinset.IsEmpty(configuration))
            return;

        var reason = _invite.Addresses.Count > 0 ? "this peer has a pinset" : "it is this peer's own";
        var setting = FindDifference(invite, configuration);
        notify(setting is null
            ? $"the invite is not used, because {reason}"
            : $"the invite is not used, because {reason}. It has another {setting} than this peer, so remove {InviteSources}");
        _invite = null;

        // A member that has lost only its repository still needs the network and the swarm key.
        if (setting is not null || new KuboRepository(configuration).Exists)
            Kubo = new(options.Init, options.GivenNetwork);
    }

    private void RecordInvite(ClusterConfiguration configuration)
    {
        if (_invite is not { } invite)
            return;

        // An invite cannot say whether the cluster has keys, because it may be older than they are.
        var record = new StoreRecordFile(folder.Root);
        if (!KuboSetup.HasRun(configuration))
            InitCommand.Try("saving the invite", record.Location, () => record.Update(static old => old with { AwaitsCluster = true }));
        Write(JoiningPath, FormatAddresses(invite, ','));
        if (!File.Exists(configuration.Cluster.PeerstorePath))
            Write(configuration.Cluster.PeerstorePath, FormatAddresses(invite, '\n') + "\n");
    }

    private void CheckInvite(ClusterConfiguration configuration)
    {
        if (_invite is not { } invite)
            return;
        if (FindDifference(invite, configuration) is { } setting)
        {
            throw new StartupException(
                "joining the cluster",
                $"{folder.Configuration} or a variable sets another {setting} than the invite. If the invite is outdated, get a new one "
                + $"from a member, or remove {InviteSources}. To join another cluster as a new peer, use --config DIR");
        }

        // An invite changes no configuration that exists already.
        if (invite.Protections is { ContentNeedsKey: true } && !KuboSetup.HasRun(configuration)
            && ContentProtection.GetAccess(configuration) == Contracts.Api.V1.GatewayAccess.OpenByDefault)
        {
            throw new StartupException(
                "joining the cluster",
                "the cluster asks readers for keys, but this peer would serve every pin to anyone. "
                + $"Set api.content.access in {folder.Configuration} to keys, or to open if that is intended");
        }
    }

    private ClusterConfiguration Configure()
    {
        var context = new ConfigurationContext { Folder = folder.Root, Environment = environment, HostName = Environment.MachineName };
        var consensus = options.Consensus.Length > 0 ? options.Consensus : "crdt";
        var configuration = DefaultConfiguration.Defaults(consensus, "pebble", RandomNumberGenerator.GetBytes(32), context);
        if (options.Invite is { } invite)
            configuration = WithInvite(configuration, invite);
        var network = options.Network.Length > 0 ? options.Network : InitCommand.ApplyEnvironment(configuration, context).Kubo.Network;
        var cluster = configuration.Cluster with { DisableRepinning = false };
        if (network == IpfsNetworks.Local)
            cluster = cluster with { ListenAddresses = [Multiaddr.Parse("/ip4/127.0.0.1/tcp/9096")], MdnsInterval = GoDuration.Zero };
        else if (HasIpv6Address())
            cluster = cluster with { ListenAddresses = [.. cluster.ListenAddresses, Multiaddr.Parse("/ip6/::/tcp/9096")] };

        // Outside the public network, IPFS daemons find each other only through their peers.
        var connector = configuration.IpfsHttp with { ConnectSwarmsDelay = GoDuration.FromSeconds(2) };

        // A repository that exists already may hold unpinned content of its owner, so only a new one has its garbage collected.
        var replicas = options.WithIpfs ? configuration.Replicas with { UnpinGrace = GoDuration.FromHours(24) } : configuration.Replicas;
        if (options.WithIpfs && !new KuboRepository(InitCommand.ApplyEnvironment(configuration, context)).Exists)
            replicas = replicas with { GcInterval = EarlierCollections.DefaultInterval };
        configuration = configuration with { Cluster = cluster, IpfsHttp = connector, Replicas = replicas };
        if (options.Invite?.Protections is { } protections)
        {
            var isFollower = InitCommand.ApplyEnvironment(configuration, context).Cluster.FollowerMode;
            configuration = ContentProtection.Apply(configuration, protections, isFollower);
        }

        configuration = InitCommand.ApplyEnvironment(configuration, context);
        return !options.WithIpfs ? configuration : AddContentApi(configuration) with
        {
            Kubo = configuration.Kubo with { Network = network },
            IpfsProxy = configuration.IpfsProxy with { NodeAddress = configuration.IpfsHttp.NodeAddress },
        };
    }
}
