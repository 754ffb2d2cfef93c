using System.Text.Json.Nodes;
using Cluster.Contracts.V1;
using Cluster.Hosting;
using Cluster.Hosting.Configuration;
using Cluster.Model.Configuration;
using Grpc.Core;
using KuboRpc;

namespace Cluster.Consensus.Serving;

/// <summary>Finds the HTTP gateway of the local IPFS daemon, and reports what keeps it from serving the cluster. Thread-safe.</summary>
internal sealed class LocalIpfsGateway(ClusterConfiguration configuration, Connector.ConnectorClient connector, TimeProvider timeProvider)
{
    private const string Topic = "gateway";
    private const string Setting = "api.content.ipfs_gateway_multiaddress";

    private readonly ExpiringCache<string, string> _addresses = new(TimeSpan.FromSeconds(10), timeProvider);

    /// <summary>Returns the multiaddress of the gateway.</summary>
    /// <exception cref="IOException">It is unknown.</exception>
    public async Task<string> GetAddressAsync(CancellationToken cancellationToken)
    {
        if (configuration.ContentApi.IpfsGatewayAddress is { } configured)
            return IsUsable(configured.ToString()) ? configured.ToString() : throw new IOException($"{Setting} is no TCP port or socket");
        if (_addresses.TryGet(Topic, out var known))
            return known;
        var started = timeProvider.GetTimestamp();
        var listeners = (await ReadConfigurationAsync("Addresses", cancellationToken))?["Gateway"];
        var address = ChooseAddress(listeners is JsonArray list ? list : [listeners?.DeepClone()], configuration.IpfsHttp.NodeAddress)
            ?? throw new IOException($"the IPFS daemon has no gateway on a fixed port: set its Addresses.Gateway, or {Setting}");
        _addresses.Set(Topic, address, started);
        return address;
    }

    /// <exception cref="IOException">The gateway is unknown or cannot be reached.</exception>
    public async Task<Stream> ConnectAsync(CancellationToken cancellationToken) =>
        await KuboGateway.ConnectAsync(KuboEndpoint.Parse(await GetAddressAsync(cancellationToken)), cancellationToken);

    /// <summary>Returns the finding of <c>doctor</c>; null if all is well or the peer has no content gateway.</summary>
    public async Task<Finding?> DiagnoseAsync(CancellationToken cancellationToken)
    {
        const string Effect = "so the copies of this peer are not served";
        if (!configuration.RunsContentApi)
            return null;
        try
        {
            await using var connection = await ConnectAsync(cancellationToken);
            if (!await KuboGateway.IsNoFetchAsync(connection, ConnectAsync, TimeSpan.FromSeconds(4), timeProvider, cancellationToken))
                return Findings.Create(Topic, $"the gateway of the IPFS daemon fetches content, {Effect}", GetCure("Gateway.NoFetch"));
            return (await ReadConfigurationAsync("Datastore", cancellationToken))?["HashOnRead"]?.ToString() == "true"
                ? null
                : Findings.Create(Topic, "the IPFS daemon would pass a damaged block to its own clients", GetCure("Datastore.HashOnRead"));
        }
        catch (IOException error)
        {
            return Findings.Create(Topic, $"{error.Message}, {Effect}", $"check Addresses.Gateway of the IPFS daemon, and {Setting}");
        }

        static string GetCure(string key) => $"run \"ipfs config --json {key} true\" on its repository, then restart the IPFS daemon";
    }

    /// <summary>Returns the first usable listener. One on all interfaces or on loopback is reached at the host of the RPC API.</summary>
    internal static string? ChooseAddress(IEnumerable<JsonNode?> listeners, Libp2p.Multiaddr api)
    {
        var apiHost = api.ToString().Split('/') is ["", not "unix" and var family, var host, ..] ? $"/{family}/{host}" : "/ip4/127.0.0.1";
        foreach (var listener in listeners)
        {
            if (!Libp2p.Multiaddr.TryParse(listener?.ToString() ?? "", out var address, out _) || !IsUsable(address.ToString()))
                continue;
            return (address.IsUnspecified || (address.IsLoopback && !api.IsLoopback)) && address.TryGetTcpEndPoint(out var at)
                ? FormattableString.Invariant($"{apiHost}/tcp/{at.Port}")
                : address.ToString();
        }

        return null;
    }

    private static bool IsUsable(string address)
    {
        try
        {
            _ = KuboEndpoint.Parse(address);
            return true;
        }
        catch (FormatException)
        {
            return false;
        }
    }

    private async Task<JsonObject?> ReadConfigurationAsync(string section, CancellationToken cancellationToken)
    {
        try
        {
            var value = await connector.ConfigKeyAsync(new() { Path = section }, cancellationToken: cancellationToken);
            return JsonNode.Parse(value.Json) as JsonObject;
        }
        catch (RpcException error) when (!cancellationToken.IsCancellationRequested)
        {
            throw new IOException($"the configuration of the IPFS daemon cannot be read: {error.Status.Detail}", error);
        }
    }
}
