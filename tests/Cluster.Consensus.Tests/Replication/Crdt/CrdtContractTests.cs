using Cluster.Consensus.CrdtReplication;
using Cluster.Consensus.Metrics;
using Cluster.Consensus.Peering;
using Cluster.Consensus.Replication;
using Cluster.Consensus.Tests.Peering;
using Cluster.Model;
using Cluster.Pinset;
using Cluster.Storage;
using Libp2p;
using Microsoft.Extensions.Logging.Abstractions;

namespace Cluster.Consensus.Tests.CrdtReplication;

public sealed class CrdtContractTests : ConsensusContractTests
{
    private readonly DirectoryInfo _folder = Directory.CreateTempSubdirectory("crdt-contract-");
    private readonly MetricCache _metrics = new(TimeProvider.System);
    private readonly Dictionary<int, (CrdtConsensus Consensus, ClusterNetwork Network)> _running = [];
    private PrivateKey[] _keys = [];

    [Fact]
    public async Task A_reallocation_needs_no_support_of_other_members() =>
        Assert.True(await (await StartAsync(OperationKinds.Current, Earlier))[0].SupportsAsync(StateOperationKind.Reallocate, Timeout));

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public Task A_weaker_plain_pin_meets_the_first_request_also_beside_a_peer_without_claims(bool isOneCommit) =>
        CommitWeakerPinAsync(hasOlderMember: true, isOneCommit);

    public override async ValueTask DisposeAsync()
    {
        for (var i = 0; i < _keys.Length; i++)
            await StopAsync(i);
        _folder.Delete(recursive: true);
        await base.DisposeAsync();
    }

    protected override async Task<IConsensus[]> StartAsync(params OperationKinds[] versions)
    {
        _keys = [.. versions.Select(static _ => PrivateKey.GenerateEd25519())];
        _metrics.Reset(_keys.Select(static key => new Metric { Name = "ping", Peer = key.PeerId, Valid = true, Expire = long.MaxValue }));
        var peers = new IConsensus[versions.Length];
        for (var i = 0; i < peers.Length; i++)
            peers[i] = await RestartAsync(i, versions[i]);
        return peers;
    }

    protected override async Task<IConsensus> RestartAsync(int peer, OperationKinds version)
    {
        await StopAsync(peer);
        var time = TimeProvider.System;
        var database = Database.Open(Path.Combine(_folder.FullName, $"{peer}"), new DatabaseOptions { Format = PinStore.Format });
        var network = new ClusterNetwork(PeeringTestPeer.SettingsFor(key: _keys[peer]), time, NullLoggerFactory.Instance);
        var options = new CrdtOptions { RebroadcastInterval = TimeSpan.FromMilliseconds(200) };
        var consensus = new CrdtConsensus(GetId(peer), PinStore.Open(database), options, _metrics, time, new(1), NullLogger.Instance);
        consensus.Start(new CrdtNetwork(network, consensus, "contract", version, NullLoggerFactory.Instance));
        await network.StartAsync(Timeout);
        foreach (var (_, other) in _running.Values)
        {
            await other.Host.DisconnectAsync(GetId(peer));
            var connection = await other.Host.DialAsync(GetId(peer), network.Host.ListenAddresses, Timeout);
            await connection.Identified.WaitAsync(Timeout);
        }

        _running[peer] = (consensus, network);
        return consensus;
    }

    protected override async Task StopAsync(int peer)
    {
        if (!_running.Remove(peer, out var running))
            return;
        await running.Consensus.DisposeAsync();
        await running.Network.DisposeAsync();
        running.Consensus.State.Database.Dispose();
    }

    protected override PeerId GetId(int peer) => _keys[peer].PeerId;
}
