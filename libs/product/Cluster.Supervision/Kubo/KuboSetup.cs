using System.ComponentModel;
using System.Net;
using System.Net.Sockets;
using System.Security.Cryptography;
using Cluster.Hosting;
using Cluster.Hosting.Configuration;
using Cluster.Hosting.Stores;
using Cluster.Model.Configuration;
using static System.FormattableString;

namespace Cluster.Supervision;

/// <summary>The wishes of a command line for the Kubo that it runs.</summary>
/// <param name="Init">Whether a missing repository is created.</param>
/// <param name="Network">One of <see cref="IpfsNetworks"/>; empty for that of the settings.</param>
/// <param name="SwarmKey">The key of a private network that the peer joins.</param>
/// <param name="StorageMax">The bytes that the repository may take; null to keep its setting.</param>
public sealed record KuboSetupOptions(bool Init, string Network = "", byte[]? SwarmKey = null, long? StorageMax = null)
{
    /// <summary>Whether Kubo helps with a public collection. The keys of that cluster are not its owner's, so they close nothing.</summary>
    public bool IsVolunteer { get; init; }
}

/// <summary>Prepares the Kubo of <c>daemon --with-ipfs</c> or of a volunteer.</summary>
public sealed class KuboSetup(
    ClusterConfiguration configuration, KuboSetupOptions options, IReadOnlyDictionary<string, string> environment, Action<string> notify)
{
    private const string Operation = "starting the IPFS daemon";

    private readonly KuboRepository _repository = new(configuration);
    private readonly KuboStores _stores = new(configuration, environment, notify);

    /// <summary>
    /// Returns the path of Kubo's program. The one that a release brings is the last choice, so that an operator can upgrade Kubo alone.
    /// </summary>
    /// <param name="configuration">The settings, which may name the program.</param>
    /// <param name="environment">The variables, for <c>PATH</c>.</param>
    /// <param name="packageFolder">The folder in which a release has its Kubo; by default that of this program.</param>
    /// <exception cref="StartupException">It is missing.</exception>
    public static string FindBinary(
        ClusterConfiguration configuration, IReadOnlyDictionary<string, string> environment, string? packageFolder = null)
    {
        var name = configuration.Kubo.Binary;
        var installed = environment.GetValueOrDefault("PATH", "").Split(':', StringSplitOptions.RemoveEmptyEntries);
        string[] folders = name.Contains('/', StringComparison.Ordinal)
            ? [configuration.Folder]
            : [.. installed, packageFolder ?? AppContext.BaseDirectory];
        return folders.Select(folder => Path.GetFullPath(Path.Combine(folder, name))).FirstOrDefault(File.Exists)
            ?? throw new StartupException(
                Operation,
                $"Kubo ({name}) was not found: install it from https://docs.ipfs.tech/install/command-line/ or with "
                + "\"npm install -g kubo\", or set CLUSTER_KUBO_BINARY to its path");
    }

    /// <summary>Returns whether a peer has left data in its configuration directory.</summary>
    public static bool HasRun(ClusterConfiguration configuration) =>
        Directory.Exists(DatabaseFolder.Get(configuration.Folder, configuration, DatabaseFolder.TrackerName))
        || Directory.Exists(configuration.DefaultDataPath);

    /// <summary>Creates or checks the repository, and adds the variables that tell the services about Kubo.</summary>
    /// <exception cref="StartupException">Kubo cannot run as the settings say.</exception>
    public async Task<IpfsStartInfo> PrepareAsync(Dictionary<string, string> serviceEnvironment, CancellationToken cancellationToken)
    {
        try
        {
            var binary = FindBinary(configuration, environment);
            var api = GetApiEndPoint();
            RequireStores();
            var network = await OpenAsync(binary, serviceEnvironment.ContainsKey(ServiceOptions.BootstrapVariable), cancellationToken);
            _repository.FollowSharding();
            var kubo = _repository.ReadConfiguration();
            kubo.Apply(configuration);
            if (kubo.Datastores.BlocksSharding is not null)
                kubo.DisableBlockCaches();
            if (options.StorageMax is { } bytes)
                kubo.LimitStorage(bytes);

            // The services would take another IPFS daemon on the port for theirs, and give it the content.
            if (PortProbe.Check(kubo).FirstOrDefault() is { } port)
            {
                // The other IPFS daemon is probably public, and would publish the content.
                var hasChoice = network == IpfsNetworks.Public && !options.IsVolunteer;
                var advice = hasChoice ? ". Beside a running IPFS daemon, omit --with-ipfs" : "";
                throw new StartupException(Operation, $"{port.Description}; {port.Cure}{advice}");
            }

            if (configuration.GetLinkGateways(Environment.MachineName).Count == 0 && FindGatewayUrl(kubo) is { } gateway)
                serviceEnvironment["CLUSTER_RESTAPI_CONSOLE_GATEWAYS"] = serviceEnvironment[ServiceOptions.IpfsGatewayVariable] = gateway;
            var sockets = options.IsVolunteer ? null : new KuboSockets(_repository);
            IpfsStartInfo start = new(binary, CreateEnvironment(network), api);
            if (sockets is not null)
                start = UseSockets(start, sockets, kubo, serviceEnvironment);
            _repository.Write(kubo);
            RecoverFromCollections();
            await _repository.UpgradeAsync(binary, notify, cancellationToken);
            await _stores.RenewAsync(binary, cancellationToken);
            _stores.Remember(isCreated: false);
            notify($"Kubo runs in the {network} network, with its repository in {_repository.Root}");
            serviceEnvironment[ServiceOptions.IpfsNetworkVariable] = network;
            serviceEnvironment[ServiceOptions.BlockFolderVariable] = _repository.FlatBlocksPath ?? "";
            serviceEnvironment[ServiceOptions.DenylistFoldersVariable] = string.Join('\n', ListDenylistFolders());
            sockets?.Clear();
            return start with
            {
                BeforeRestart = token =>
                {
                    RequireStores();
                    RecoverFromCollections();
                    sockets?.Clear();
                    return _repository.UpgradeAsync(binary, notify, token);
                },
                AfterStop = () =>
                {
                    RecoverFromCollections();
                    sockets?.Release();
                },
            };
        }
        catch (Exception error) when (error is IOException or UnauthorizedAccessException or Win32Exception)
        {
            throw new StartupException(Operation, error.Message, error);
        }
    }

    private static string? FindGatewayUrl(KuboConfiguration kubo)
    {
        foreach (var address in kubo.GetAddresses("Gateway"))
        {
            if (address.TryGetTcpEndPoint(out var endPoint) && endPoint.Port > 0)
                return address.IsUnspecified ? Invariant($"http://{Dns.GetHostName()}:{endPoint.Port}") : $"http://{endPoint}";
        }

        return null;
    }

    /// <summary>Has Kubo listen only on sockets, and the services call it there.</summary>
    private IpfsStartInfo UseSockets(IpfsStartInfo start, KuboSockets sockets, KuboConfiguration kubo, Dictionary<string, string> variables)
    {
        var api = KuboSockets.ToAddress(sockets.Api);
        var gateway = KuboSockets.ToAddress(sockets.Gateway);
        variables["CLUSTER_IPFSHTTP_NODEMULTIADDRESS"] = variables["CLUSTER_IPFSPROXY_NODEMULTIADDRESS"] = api;
        if (configuration.ContentApi.IpfsGatewayAddress is not null)
            variables["CLUSTER_CONTENT_IPFSGATEWAYMULTIADDRESS"] = gateway;
        KuboPort[] ports = [.. sockets.ListPorts(kubo)];
        kubo.MoveGatewayToSocket(gateway);
        return start with { Api = new UnixDomainSocketEndPoint(sockets.Api), Arguments = ["--api", api], Ports = ports };
    }

    /// <summary>Returns the files that an interrupted collection has left in the trash, and corrects the count of bytes.</summary>
    private void RecoverFromCollections()
    {
        try
        {
            if (_repository.FlatBlocksPath is not { } path || BlockFolder.TryOpen(path) is not { } folder)
                return;
            var trash = new BlockTrash(folder);
            trash.RestoreAll();

            // The Kubo of a killed peer may still be stopping, and would then overwrite the count.
            if (!_repository.IsLocked())
                trash.Usage.HandToKubo();
        }
        catch (Exception error) when (error is IOException or UnauthorizedAccessException or StartupException)
        {
            // A peer with a full or read-only disk must still start.
            notify($"could not clean up after the last garbage collection; the next start tries again: {error.Message}");
        }
    }

    private void RequireStores() => new StoreCheck(configuration, _repository.Root).Require();

    private IPEndPoint GetApiEndPoint() =>
        configuration.IpfsHttp.NodeAddress is { IsLoopback: true } address && address.TryGetTcpEndPoint(out var api) && api.Port > 0
            ? api
            : throw new StartupException(
                Operation, "with --with-ipfs, ipfshttp.node_multiaddress must be a port on loopback, such as /ip4/127.0.0.1/tcp/5001");

    /// <summary>Returns the network of the repository, which is created first if it is missing.</summary>
    private async Task<string> OpenAsync(string binary, bool joins, CancellationToken cancellationToken)
    {
        var wanted = options.Network.Length > 0 ? options.Network : configuration.Kubo.Network;
        var key = options.SwarmKey;
        if (!_repository.Exists)
        {
            if (!options.Init)
                throw new StartupException(Operation, $"{_repository.Root} has no repository: add --init to create one");

            // The settings may not name the network of a replaced repository, and a public successor would publish private content.
            var former = configuration.Kubo.Network.Length > 0 ? configuration.Kubo.Network : _stores.LastNetwork;
            var chosen = wanted.Length > 0 ? wanted : former ?? ChooseNetwork(joins);
            if (key is null && (former == IpfsNetworks.Private || (chosen == IpfsNetworks.Private && joins)))
                RequireKeyOfMembers(joins);
            await _repository.CreateAsync(binary, chosen, key ?? RandomNumberGenerator.GetBytes(32), cancellationToken);
            _stores.Remember(isCreated: true);
        }

        // A change of the network could publish private content.
        var network = _repository.ReadNetwork();
        if (wanted.Length > 0 && wanted != network)
        {
            var advice = wanted == IpfsNetworks.Public
                ? "To publish its content, run \"ipfs-cluster-service make-public\""
                : "To keep it, remove --ipfs-network, kubo.network or the invite that names the other";
            throw new StartupException(
                Operation, $"the repository in {_repository.Root} is {network}, not {wanted}. {advice}. For a new peer, use --config DIR");
        }

        return key is null || key.AsSpan().SequenceEqual(_repository.ReadSwarmKey())
            ? network
            : throw new StartupException(Operation, $"{_repository.Root}/swarm.key is not the key of the invite: copy that of a member");
    }

    /// <summary>Returns the network of a new repository for which nobody has named one.</summary>
    private string ChooseNetwork(bool joins)
    {
        if (options.IsVolunteer)
            return IpfsNetworks.Public;
        var hasMembers = joins || HasPeerstore() || configuration.Cluster.PeerAddresses.Count > 0;
        return !hasMembers ? IpfsNetworks.Private : throw new StartupException(
            Operation,
            "this peer joins a cluster, and no invite names the IPFS network of its members. Add --ipfs-network public, or copy a "
            + $"member's swarm.key to {_repository.Root} and add --ipfs-network private. CLUSTER_KUBO_NETWORK does the same");
    }

    private bool HasPeerstore() => new FileInfo(configuration.Cluster.PeerstorePath) is { Exists: true, Length: > 0 };

    /// <summary>Rejects a new swarm key for a member of a cluster: its Kubo could exchange no content with the others.</summary>
    private void RequireKeyOfMembers(bool joins)
    {
        if ((joins || HasPeerstore()) && _repository.ReadSwarmKey().Length == 0)
        {
            throw new StartupException(
                Operation,
                $"the key of the private network is missing: start with an invite, or copy a member's swarm.key to {_repository.Root}. "
                + $"If no member is left, delete {Path.GetFullPath(configuration.Cluster.PeerstorePath)}");
        }
    }

    private string[] ListDenylistFolders()
    {
        var settings = environment.GetValueOrDefault("XDG_CONFIG_HOME") is { Length: > 0 } named
            ? named
            : environment.GetValueOrDefault("HOME") + "/.config";
        return [Path.Join(_repository.Root, "denylists"), Path.GetFullPath(Path.Join(settings, "ipfs/denylists")), "/etc/ipfs/denylists"];
    }

    private Dictionary<string, string> CreateEnvironment(string network)
    {
        var variables = new Dictionary<string, string>(StringComparer.Ordinal)
        {
            ["IPFS_PATH"] = _repository.Root,
            ["IPFS_TELEMETRY"] = environment.GetValueOrDefault("IPFS_TELEMETRY", "off"),
        };

        // If the key is lost, a restart of Kubo fails instead of opening the network.
        if (network == IpfsNetworks.Private)
            variables["LIBP2P_FORCE_PNET"] = "1";
        return variables;
    }
}
