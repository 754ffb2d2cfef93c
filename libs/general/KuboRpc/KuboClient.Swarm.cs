using System.Text.Json;
using KuboRpc.Http;
using KuboRpc.Json;
using Libp2p;

namespace KuboRpc;

public sealed partial class KuboClient
{
    /// <summary>Returns the peers that the IPFS daemon is connected to.</summary>
    public async Task<IReadOnlyList<PeerId>> SwarmPeersAsync(CancellationToken cancellationToken = default)
    {
        using var limit = _transport.Limit(_options.RequestTimeout, cancellationToken);
        using var answer = await _transport.PostAsync("swarm/peers", limit);
        using var document = await answer.ReadDocumentAsync();
        var peers = new List<PeerId>();
        foreach (var item in JsonFields.List(document.RootElement, "Peers"))
        {
            var text = JsonFields.Text(item, "Peer");
            if (!PeerId.TryParse(text, out var peer, out var why))
                throw new InvalidKuboResponseException($"invalid peer ID \"{text}\" from the IPFS daemon: {why}");
            peers.Add(peer);
        }
        return peers;
    }

    /// <summary>Connects the IPFS daemon to a multiaddress.</summary>
    public Task SwarmConnectAsync(string address, CancellationToken cancellationToken = default) =>
        SwarmConnectAsync(_transport, address, cancellationToken);

    /// <summary>
    /// Connects the IPFS daemon to the origins of a running pin again, in the background. Call it regularly while the pin has no progress;
    /// the client limits how often an address is dialled.
    /// </summary>
    public void RedialOrigins(KuboPinRequest request)
    {
        ArgumentNullException.ThrowIfNull(request);
        _origins.Redial(request.Origins);
    }

    /// <summary>Closes all connections of the IPFS daemon to a node.</summary>
    public async Task SwarmDisconnectAsync(PeerId node, CancellationToken cancellationToken = default)
    {
        using var limit = _transport.Limit(_options.RequestTimeout, cancellationToken);
        using var answer = await _transport.PostAsync($"swarm/disconnect?arg=/p2p/{node}", limit);
        await answer.ReadBytesAsync(MaxShortAnswer);
    }

    /// <summary>
    /// Makes the IPFS daemon stay connected to the nodes at some multiaddresses until it stops. They replace the addresses that it had for
    /// these nodes. Does nothing if it lacks the command.
    /// </summary>
    public async Task AddPeeringAsync(IEnumerable<string> addresses, CancellationToken cancellationToken = default)
    {
        using var limit = _transport.Limit(_options.RequestTimeout, cancellationToken);
        var target = "swarm/peering/add?arg=" + string.Join("&arg=", addresses.Select(JsonFields.Escape));
        using var answer = await _transport.PostOrDefaultAsync(target, limit, static refusal => refusal.IsUnknownCommand);
        if (answer is not null)
            await answer.ReadBytesAsync(MaxShortAnswer);
    }

    /// <summary>Returns the addresses at which the IPFS daemon peers with a node now. They do not end with the node's ID.</summary>
    public Task<string[]> ListPeeringAsync(PeerId node, CancellationToken cancellationToken) =>
        ReadPeeringAsync("swarm/peering/ls", static root => root, node, cancellationToken);

    /// <summary>Returns the addresses of a node in the setting <c>Peering.Peers</c>. They do not end with the node's ID.</summary>
    public Task<string[]> ListConfiguredPeeringAsync(PeerId node, CancellationToken cancellationToken) =>
        ReadPeeringAsync("config/show", static root => JsonFields.Find(root, "Peering"), node, cancellationToken);

    /// <summary>Returns the name and version that the IPFS daemon tells other nodes, such as <c>kubo/0.40.1/39f8a65</c>.</summary>
    public async Task<string> GetAgentAsync(CancellationToken cancellationToken = default)
    {
        using var limit = _transport.Limit(_options.RequestTimeout, cancellationToken);
        using var answer = await _transport.PostAsync("id", limit);
        using var document = await answer.ReadDocumentAsync();
        return JsonFields.Text(document.RootElement, "AgentVersion");
    }

    /// <summary>Returns a value of the IPFS daemon's configuration as JSON; <paramref name="path"/> is <c>A</c> or <c>A/B</c>.</summary>
    /// <exception cref="ConfigKeyException">The key does not exist.</exception>
    public async Task<string> ConfigKeyAsync(string path, CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(path);
        using var limit = _transport.Limit(_options.RequestTimeout, cancellationToken);
        using var answer = await _transport.PostAsync("config/show", limit);
        using var document = await answer.ReadDocumentAsync();
        if (document.RootElement.ValueKind is not (JsonValueKind.Object or JsonValueKind.Null))
            throw new InvalidKuboResponseException($"the daemon's configuration is {JsonFields.Describe(document.RootElement)}, not an object");
        var value = document.RootElement;
        foreach (var key in path.Split('/', 2))
        {
            if (value.ValueKind == JsonValueKind.Null && value.Equals(document.RootElement))
                throw new ConfigKeyException("key not found in configuration");
            if (value.ValueKind != JsonValueKind.Object)
                throw new ConfigKeyException("invalid path");
            if (!value.TryGetProperty(key, out value))
                throw new ConfigKeyException("key not found in configuration");
        }
        return value.GetRawText();
    }

    private async Task<string[]> ReadPeeringAsync(
        string target, Func<JsonElement, JsonElement?> select, PeerId node, CancellationToken cancellationToken)
    {
        using var limit = _transport.Limit(_options.RequestTimeout, cancellationToken);
        using var answer = await _transport.PostOrDefaultAsync(target, limit, static refusal => refusal.IsUnknownCommand);
        if (answer is null)
            return [];
        using var document = await answer.ReadDocumentAsync();
        var peers = select(document.RootElement) is { } peering ? JsonFields.List(peering, "Peers") : [];
        return
        [
            .. peers.Where(peer => PeerId.TryParse(JsonFields.Text(peer, "ID"), out var id, out _) && id == node)
                .SelectMany(static peer => JsonFields.List(peer, "Addrs")).Select(static address => JsonFields.Text(address)),
        ];
    }

    private async Task SwarmConnectAsync(KuboTransport transport, string address, CancellationToken cancellationToken)
    {
        using var limit = transport.Limit(_options.RequestTimeout, cancellationToken);
        using var answer = await transport.PostAsync($"swarm/connect?arg={JsonFields.Escape(address)}", limit);
        await answer.ReadBytesAsync(64 * 1024);
    }
}
