using System.Collections;
using Cluster.Consensus.RaftReplication;
using Libp2p.Simulation;

namespace Cluster.Consensus.Tests.RaftReplication;

/// <summary>Peers that know each other's addresses.</summary>
internal sealed class RaftTestCluster : IReadOnlyList<RaftTestPeer>, IAsyncDisposable
{
    private readonly List<RaftTestPeer> _peers;

    private RaftTestCluster(IEnumerable<RaftTestPeer> peers) => _peers = [.. peers];

    private InMemoryNetwork? Network { get; init; }

    public int Count => _peers.Count;

    public RaftTestPeer Leader => _peers.Single(peer => peer.Runs && peer.Id == _peers.First(static p => p.Runs).Consensus.Leader);

    public RaftTestPeer this[int index] => _peers[index];

    /// <summary>Starts peers that are all in each other's <c>init_peerset</c>.</summary>
    public static async Task<RaftTestCluster> StartAsync(int peers, Func<RaftOptions, RaftOptions>? configure = null, InMemoryNetwork? network = null)
    {
        var cluster = new RaftTestCluster(Enumerable.Range(0, peers).Select(_ => new RaftTestPeer { Transport = network?.AddHost() })) { Network = network };
        foreach (var peer in cluster)
            peer.Configure = options => (configure ?? (static o => o))(options with { InitPeerset = [.. cluster.Select(static p => p.Id)] });
        await cluster.StartAsync([.. cluster]);
        return cluster;
    }

    /// <summary>Starts stopped peers; their addresses are new.</summary>
    public async Task StartAsync(params IReadOnlyCollection<RaftTestPeer> peers)
    {
        foreach (var peer in peers)
            await peer.ListenAsync();
        foreach (var peer in _peers.Where(static peer => peer.Runs))
        {
            foreach (var other in _peers.Where(other => other != peer && other.Runs))
                peer.Introduce(other);
        }

        await Task.WhenAll(peers.Select(static peer => peer.Consensus.StartAsync(CancellationToken.None)));
    }

    /// <summary>Starts a peer again with other options.</summary>
    public async Task RestartAsync(RaftTestPeer peer, Func<RaftOptions, RaftOptions> change)
    {
        await peer.StopAsync();
        var configure = peer.Configure;
        peer.Configure = options => change(configure(options));
        await StartAsync(peer);
    }

    /// <summary>Starts a peer that is in no <c>init_peerset</c> and waits to be added.</summary>
    public Task<RaftTestPeer> StartJoiningAsync() => StartOtherAsync(static options => options with { Joins = true });

    /// <summary>Starts a further peer with options of its own.</summary>
    public async Task<RaftTestPeer> StartOtherAsync(Func<RaftOptions, RaftOptions> configure)
    {
        var peer = new RaftTestPeer { Configure = configure, Transport = Network?.AddHost() };
        _peers.Add(peer);
        await StartAsync(peer);
        return peer;
    }

    public Task HavePinsAsync(ulong count) => Task.WhenAll(_peers.Where(static peer => peer.Runs).Select(peer => peer.HasPinsAsync(count)));

    public IEnumerator<RaftTestPeer> GetEnumerator() => _peers.GetEnumerator();

    IEnumerator IEnumerable.GetEnumerator() => GetEnumerator();

    public async ValueTask DisposeAsync() => await Task.WhenAll(_peers.Select(static peer => peer.DisposeAsync().AsTask()));
}
