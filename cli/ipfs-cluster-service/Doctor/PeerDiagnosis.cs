using System.Text.Json.Nodes;
using Cluster.Contracts;
using Cluster.Contracts.V1;
using Cluster.Hosting.Configuration;
using Cluster.Hosting.Lifetime;
using Cluster.Supervision;
using Grpc.Core;
using KuboRpc;
using Libp2p;

namespace Cluster.Service.Doctor;

/// <summary>Collects the findings of a running peer and of its IPFS daemon.</summary>
internal sealed class PeerDiagnosis(CallInvoker consensus, CallInvoker connector, MemoryBudget memory)
{
    private const int MaxAddresses = 16;
    private const int MaxConcurrentPeers = 8;

    private static readonly TimeSpan CallTimeout = TimeSpan.FromSeconds(30);

    private readonly Connector.ConnectorClient _connector = new(connector);

    public static string GetReason(RpcException error) => error.Status.Detail is { Length: > 0 } text ? text : "no response in time";

    /// <summary>Says how the peer reaches its blocks; null until <see cref="RunAsync"/> has found that out.</summary>
    public string? BlockAccess { get; private set; }

    /// <summary>Runs all checks. One that fails is a finding, and the others still run.</summary>
    /// <param name="findRepository">Returns the repository of the IPFS daemon with an ID; null unless the peer runs it.</param>
    /// <param name="cancellationToken">Cancels the checks.</param>
    /// <exception cref="RpcException">The consensus service does not respond.</exception>
    public async Task<List<Finding>> RunAsync(Func<string, KuboRepository?> findRepository, CancellationToken cancellationToken)
    {
        var response = await new SetupService.SetupServiceClient(consensus).DiagnoseAsync(new(), Limit(cancellationToken));
        List<Finding> findings = [.. response.Findings];
        var ipfs = await IdentifyAsync(cancellationToken);
        if (ipfs.Error.Length > 0)
        {
            const string Cure = "start it, correct ipfs_connector.ipfshttp.node_multiaddress, or run \"daemon --init --with-ipfs\"";
            return [.. findings, Findings.Create("ipfs", "the IPFS daemon does not respond: " + ipfs.Error, Cure)];
        }

        var repository = findRepository(ipfs.Id);
        (string Topic, Task<Finding?[]> Check)[] checks =
        [
            ("version", CheckVersionAsync(cancellationToken)),
            ("swarm", CheckSwarmAsync(ipfs.Id, cancellationToken)),
            ("storage", CheckStorageAsync(repository, cancellationToken)),
            ("sync", CheckSyncAsync(repository, cancellationToken)),
            ("blocks", CheckBlockAccessAsync(cancellationToken)),
            ("memory", CheckMemoryAsync(repository, cancellationToken)),
        ];
        foreach (var (topic, check) in checks)
        {
            try
            {
                findings.AddRange((await check).OfType<Finding>());
            }
            catch (RpcException error)
            {
                findings.Add(Findings.Create(topic, "could not check: " + GetReason(error), "see the logs of peer and IPFS daemon"));
            }
        }

        return findings;
    }

    /// <summary>Names the ports on which an IPFS daemon listens. The port in a relayed address is that of the relay.</summary>
    internal static string NamePorts(IpfsId daemon)
    {
        var ports = daemon.Addresses.Take(MaxAddresses).Select(static address => address.Split('/'))
            .Where(static parts => parts is ["", _, _, "tcp" or "udp", _, ..] && !parts.Contains("p2p-circuit"))
            .Where(static parts => parts[4].All(char.IsAsciiDigit))
            .Select(static parts => $"{parts[3].ToUpperInvariant()} port {parts[4]}");
        return string.Join(" or ", ports.Distinct().Order(StringComparer.Ordinal).DefaultIfEmpty("the swarm port (4001 by default)"));
    }

    private static CallOptions Limit(CancellationToken cancellationToken) => new(null, CallDeadline.After(CallTimeout), cancellationToken);

    private async Task<IpfsId> IdentifyAsync(CancellationToken cancellationToken)
    {
        try
        {
            return await _connector.IdAsync(new(), Limit(cancellationToken));
        }
        catch (RpcException error)
        {
            return new IpfsId { Error = GetReason(error) };
        }
    }

    private async Task<Finding?[]> CheckVersionAsync(CancellationToken cancellationToken)
    {
        var agent = (await _connector.AgentAsync(new(), Limit(cancellationToken))).Agent;
        var bootstrap = await _connector.ConfigKeyAsync(new() { Path = "Bootstrap" }, Limit(cancellationToken));
        var provide = await ReadSectionAsync("Provide", cancellationToken);
        return VersionDiagnosis.Check(agent, KuboTraits.HasPublicBootstrap(bootstrap.Json), provide);
    }

    private async Task<Finding?[]> CheckBlockAccessAsync(CancellationToken cancellationToken)
    {
        var client = new StoredBlockService.StoredBlockServiceClient(connector);
        BlockAccess = StorageDiagnosis.DescribeBlockAccess(await client.DescribeBlockAccessAsync(new(), Limit(cancellationToken)));
        return [];
    }

    private async Task<Finding?[]> CheckMemoryAsync(KuboRepository? repository, CancellationToken cancellationToken) =>
        [MemoryDiagnosis.Check(memory, await ReadSectionAsync("Import", cancellationToken), repository?.Root)];

    private async Task<string> ReadSectionAsync(string name, CancellationToken cancellationToken)
    {
        try
        {
            return (await _connector.ConfigKeyAsync(new() { Path = name }, Limit(cancellationToken))).Json;
        }
        catch (RpcException error) when (error.StatusCode == StatusCode.NotFound)
        {
            return "null";
        }
    }

    private async Task<Finding?[]> CheckStorageAsync(KuboRepository? repository, CancellationToken cancellationToken)
    {
        var stat = await _connector.RepoStatAsync(new(), Limit(cancellationToken));
        if (stat.LimitedByDisk)
            return [StorageDiagnosis.CheckDisk(stat.RepoSize, stat.StorageMax)];
        return [StorageDiagnosis.Check(stat.RepoSize, stat.StorageMax, repository?.FreeBytes, repository?.Root)];
    }

    private async Task<Finding?[]> CheckSyncAsync(KuboRepository? repository, CancellationToken cancellationToken)
    {
        var datastore = await _connector.ConfigKeyAsync(new() { Path = "Datastore" }, Limit(cancellationToken));
        var cure = "to set \"sync\": true for flatfs in Datastore.Spec, " + IpfsCures.Configure("edit", repository?.Root);
        return new KuboConfiguration(new JsonObject { ["Datastore"] = JsonNode.Parse(datastore.Json) }).HasUnsyncedBlocks
            ? [Findings.Create("sync", "the IPFS daemon does not sync its blocks: a power cut can empty the newest ones", cure)]
            : [];
    }

    private async Task<Finding?[]> CheckSwarmAsync(string localId, CancellationToken cancellationToken)
    {
        HashSet<string> connected = [localId, .. (await _connector.SwarmPeersAsync(new(), Limit(cancellationToken))).Peers];
        using var call = new Contracts.V1.Cluster.ClusterClient(consensus).Peers(new(), Limit(cancellationToken));
        List<PeerInfo> peers = [];
        await foreach (var batch in call.ResponseStream.ReadAllAsync(cancellationToken))
            peers.AddRange(batch.Peers.Where(peer => peer is { Error: "", Ipfs: not null } && !connected.Contains(peer.Ipfs.Id)));
        List<Finding?> findings = [];
        foreach (var group in peers.Chunk(MaxConcurrentPeers))
            findings.AddRange(await Task.WhenAll(group.Select(peer => CheckLinkAsync(peer, cancellationToken))));
        return [.. findings];
    }

    private async Task<Finding?> CheckLinkAsync(PeerInfo peer, CancellationToken cancellationToken)
    {
        var name = peer.PeerName.Length > 0 ? peer.PeerName : PeerId.FromBytes(peer.Id.Span).ToString();
        if (peer.Ipfs.Error.Length > 0)
            return Findings.Create("ipfs", $"the IPFS daemon of {name} does not respond: {peer.Ipfs.Error}", "run doctor on that machine");

        // IPFS daemons close idle connections, so only a failed dial counts.
        var addresses = peer.Ipfs.GetDialAddresses().Take(MaxAddresses);
        var errors = await Task.WhenAll(addresses.Select(address => DialAsync(address, cancellationToken)));
        return errors.Any(static error => error is null) ? null : Findings.Create(
            "swarm",
            $"the IPFS daemon cannot reach that of {name}, so copies from there are delayed: {errors.FirstOrDefault("it has no address")}",
            errors.Any(static error => KuboErrorClassifier.Classify(error!) == KuboErrorCause.AddressFiltered)
                ? "Kubo filters that address: remove its range from Swarm.AddrFilters and Addresses.NoAnnounce on both machines"
                : $"open {NamePorts(peer.Ipfs)} of that machine in the firewalls on the way; both need the same swarm.key, or none");
    }

    /// <summary>Returns the reason why the IPFS daemon cannot connect, or null.</summary>
    private async Task<string?> DialAsync(string address, CancellationToken cancellationToken)
    {
        try
        {
            await _connector.SwarmConnectAsync(new() { Addresses = { address } }, Limit(cancellationToken));
            return null;
        }
        catch (RpcException error)
        {
            // Kubo lists the result of each address after repeating the request.
            return GetReason(error).Split("all dials failed")[^1].Trim();
        }
    }
}
