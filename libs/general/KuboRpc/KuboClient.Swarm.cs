using System.Collections.Concurrent;
using System.Text.Json;
using KuboRpc.Http;
using KuboRpc.Json;
using Libp2p;

namespace KuboRpc;

public sealed partial class KuboClient
{
    /// <summary>Background connects at most; beyond, further origins are not connected to (they only speed a pin up).</summary>
    private const int MaxBackgroundConnects = 256;

    private readonly CancellationTokenSource _closing = new();
    private readonly ConcurrentDictionary<Task, byte> _background = new();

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
    public async Task SwarmConnectAsync(string address, CancellationToken cancellationToken = default)
    {
        using var limit = _transport.Limit(_options.RequestTimeout, cancellationToken);
        using var answer = await _transport.PostAsync($"swarm/connect?arg={JsonFields.Escape(address)}", limit);
        await answer.ReadBytesAsync(64 * 1024);
    }

    /// <summary>Closes all connections of the IPFS daemon to a node.</summary>
    public async Task SwarmDisconnectAsync(PeerId node, CancellationToken cancellationToken = default)
    {
        using var limit = _transport.Limit(_options.RequestTimeout, cancellationToken);
        using var answer = await _transport.PostAsync($"swarm/disconnect?arg=/p2p/{node}", limit);
        await answer.ReadBytesAsync(MaxShortAnswer);
    }

    /// <summary>
    /// Makes the IPFS daemon stay connected to the nodes at some multiaddresses until it stops. Does nothing if it lacks the command.
    /// </summary>
    public async Task AddPeeringAsync(IEnumerable<string> addresses, CancellationToken cancellationToken = default)
    {
        using var limit = _transport.Limit(_options.RequestTimeout, cancellationToken);
        var target = "swarm/peering/add?arg=" + string.Join("&arg=", addresses.Select(JsonFields.Escape));
        using var answer = await _transport.PostOrDefaultAsync(target, limit, static refusal => refusal.IsUnknownCommand);
        if (answer is not null)
            await answer.ReadBytesAsync(MaxShortAnswer);
    }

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

    /// <summary>Connects to origins in the background, without delaying the pin; errors are ignored.</summary>
    private void ConnectInBackground(IEnumerable<string> origins) =>
        RunInBackground(origins.TakeWhile(_ => _background.Count < MaxBackgroundConnects).Select(TryConnectAsync));

    /// <summary>Runs tasks that end with this client and do not fail.</summary>
    private void RunInBackground(IEnumerable<Task> tasks)
    {
        foreach (var task in tasks.TakeWhile(_ => !_closing.IsCancellationRequested))
        {
            _background.TryAdd(task, 0);
            _ = task.ContinueWith(
                done => _background.TryRemove(done, out _), CancellationToken.None, TaskContinuationOptions.ExecuteSynchronously, TaskScheduler.Default);
        }
    }

    private async Task TryConnectAsync(string origin)
    {
        try
        {
            await SwarmConnectAsync(origin, _closing.Token);
        }
        catch (Exception failure) when (failure is KuboException or OperationCanceledException)
        {
            // An origin is only a hint where content may be found; without it the pin fails by itself.
        }
    }

    private async Task StopBackgroundTasksAsync()
    {
        await _closing.CancelAsync();
        await Task.WhenAll(_background.Keys);
        _closing.Dispose();
    }
}
