using Cluster.Testing.LocalIpfs;
using Cluster.Testing.Services;

namespace Cluster.EndToEnd.Tests.Clusters;

/// <summary>A peer of a cluster with its IPFS daemon.</summary>
/// <param name="Number">1, 2, ...: its name is <c>peer1</c>, <c>peer2</c>, ...</param>
/// <param name="Peer">The peer.</param>
/// <param name="Ipfs">The IPFS daemon.</param>
/// <param name="Address">The announced multiaddress, with <c>/p2p/</c>.</param>
public sealed record ClusterMember(int Number, PeerProcess Peer, IpfsDaemon Ipfs, string Address)
{
    public string Id => Peer.Id;

    public override string ToString() => $"peer{Number}";
}

/// <summary>The peers and IPFS daemons that a <see cref="ClusterBuilder"/> has started on this machine.</summary>
public sealed partial class LocalCluster : IAsyncDisposable
{
    private static readonly TimeSpan completeLimit = TimeSpan.FromMinutes(3);

    private readonly List<ClusterMember> _members = [];
    private readonly FaultProxy _network;
    private readonly Dictionary<int, Task<IpfsDaemon>> _daemons = [];
    private readonly ClusterBuilder _builder;
    private readonly PortReservation? _kuboPorts;
    private NginxProcess? _nginx;

    private LocalCluster(ClusterBuilder builder)
    {
        _builder = builder;
        _network = new() { HasSlowLinks = builder.Machines.Any(static machine => machine.Link is not null) };
        _kuboPorts = builder.HasKuboGateway ? PortReservation.Take() : null;
    }

    /// <summary>The present peers.</summary>
    public IReadOnlyList<ClusterMember> Members => _members;

    public IReadOnlyList<PeerProcess> Peers => [.. _members.Select(member => member.Peer)];

    /// <summary>The first peer.</summary>
    public PeerProcess Peer => _members[0].Peer;

    /// <summary>The IPFS daemon of the first peer.</summary>
    public IpfsDaemon Ipfs => _members[0].Ipfs;

    /// <summary>The key of <see cref="ClusterBuilder.WithKeys"/>.</summary>
    public string AdminKey { get; private set; } = "";

    /// <summary>The port of <see cref="ClusterBuilder.WithProxy"/>.</summary>
    public int ProxyPort => _nginx?.DocumentedPort ?? throw new InvalidOperationException("The cluster has no proxy.");

    /// <summary>Adds a peer that knows only the secret and the address of a member.</summary>
    public async Task<ClusterMember> JoinAsync(ClusterMember through)
    {
        var member = await AddAsync();
        await member.Peer.StartDaemonAsync("--bootstrap", through.Address);
        return member;
    }

    /// <summary>Stops a peer for good.</summary>
    public async Task RemoveAsync(ClusterMember member)
    {
        _members.Remove(member);
        await member.Peer.DisposeAsync();
        await _network.RemoveDoorAsync(member.Peer);
        if (_builder.GetIpfsGroup is null && _daemons.Remove(member.Number))
            await member.Ipfs.DisposeAsync();
    }

    /// <summary>Connects all IPFS daemons.</summary>
    public async Task ConnectDaemonsAsync()
    {
        for (var i = 1; i < _members.Count; i++)
            await ConnectAsync(_members[i].Ipfs, _members[..i]);
    }

    /// <summary>Lets nothing pass between these peers and the others.</summary>
    public void Separate(LinkState passage, params ClusterMember[] group)
    {
        Assert.True(_builder.IsControlled, "Only the connections of ClusterBuilder.Peers can be cut.");
        _network.Separate(passage, [.. group.Select(member => member.Peer)]);
    }

    /// <summary>Everything passes again.</summary>
    public void Heal() => _network.Heal();

    /// <summary>Waits until nothing is missing, and reports the logs of the peers otherwise.</summary>
    public Task ShowsAsync(Func<Task<string?>> missing) => Eventually.HoldsAsync(completeLimit, missing, Logs);

    /// <summary>Waits until every peer lists all others without error and has their metrics.</summary>
    public Task WaitUntilCompleteAsync() => Eventually.HoldsAsync(
        completeLimit,
        async () =>
        {
            foreach (var member in _members)
            {
                var peers = await member.Peer.LinesAsync("peers");
                if (peers.Length != _members.Count || peers.Any(peer => peer["error"]!.GetValue<string>().Length > 0))
                    return $"{member} lists {peers.Length} peers: {string.Join(" ", peers.Select(peer => peer["error"]!.GetValue<string>()))}";
                foreach (var metric in (string[])["ping", "freespace", "tag:group"])
                {
                    var metrics = (await member.Peer.JsonAsync($"monitor/metrics/{metric}"))!.AsArray();
                    if (metrics.Count != _members.Count)
                        return $"{member} has {metrics.Count} metrics \"{metric}\"";
                }
            }

            return null;
        },
        Logs);

    /// <summary>Waits until all peers have the same pinset, byte for byte; the pinset as the peers list it.</summary>
    public async Task<string> SamePinsetAsync(TimeSpan limit, params ClusterMember[] except)
    {
        var pinset = "";
        await Eventually.HoldsAsync(
            limit,
            async () =>
            {
                var lists = await Task.WhenAll(_members.Except(except).Select(member => member.Peer.Http.GetStringAsync(new Uri("allocations", UriKind.Relative))));
                pinset = lists[0];
                return lists.All(list => list == pinset) ? null : $"the pinsets differ: {string.Join(", ", lists.Select(list => list.Count(c => c == '\n')))} pins\n{Difference(lists)}";
            },
            Logs);
        return pinset;
    }

    /// <summary>Returns the last log lines of the peers, for the report of a failure.</summary>
    public string Logs() => string.Concat(_members.Select(member => $"--- {member} {member.Id}\n{Tail(member.Peer.Log)}\n"));

    public async ValueTask DisposeAsync()
    {
        _network.Heal();
        if (_nginx is not null)
            await _nginx.DisposeAsync();
        await Task.WhenAll(_members.Select(member => member.Peer.DisposeAsync().AsTask()));
        await _network.DisposeAsync();
        var started = _daemons.Values.Where(daemon => daemon.IsCompletedSuccessfully);
        await Task.WhenAll(started.Select(async daemon => await (await daemon).DisposeAsync()));
        _kuboPorts?.Dispose();
        await RemoveMachinesAsync();
    }

    private static string Difference(string[] lists)
    {
        var common = lists.Select(list => list.Split('\n').ToHashSet()).Aggregate((a, b) => [.. a.Intersect(b)]);
        return string.Join("\n", lists.Select((list, i) => $"only at {i + 1}: {list.Split('\n').FirstOrDefault(line => !common.Contains(line))}"));
    }

    private async Task ConnectAsync(IpfsDaemon daemon, IEnumerable<ClusterMember> members)
    {
        foreach (var member in members)
        {
            using var answer = await member.Peer.Http.PostAsync(
                new Uri(daemon.ApiUri, "swarm/connect?arg=" + Uri.EscapeDataString(GetSwarmAddress(member.Ipfs))), null);
            Assert.True(answer.IsSuccessStatusCode, $"the daemon of {member} and the next do not connect: {await answer.Content.ReadAsStringAsync()}");
        }
    }

    private static string Tail(string log)
    {
        const int most = 6000;
        return log.Length <= most ? log : log[^most..];
    }
}
