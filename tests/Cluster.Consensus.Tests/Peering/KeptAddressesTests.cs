using Cluster.Consensus.Peering;
using Cluster.Consensus.Replication;
using Cluster.Consensus.Tests.PeerRpc;
using Cluster.Pinset.SystemRecords;
using Libp2p;
using Microsoft.Extensions.Logging.Abstractions;

namespace Cluster.Consensus.Tests.Peering;

/// <summary>Tests of how long a peer keeps the addresses of others.</summary>
public sealed class KeptAddressesTests : IAsyncLifetime
{
    private static readonly PeerId Away = TestPeer.Id(1);

    private readonly CancellationTokenSource _limit = new(TimeSpan.FromSeconds(120));
    private readonly string _folder = Directory.CreateTempSubdirectory("peering-test-").FullName;
    private readonly Libp2pHost _host = new(new Libp2p.HostOptions { Key = PrivateKey.GenerateEd25519() });

    private string FilePath => Path.Combine(_folder, "peerstore");

    private PeeringOptions Settings => PeeringTestPeer.SettingsFor(PeeringTestPeer.Section() with { PeerstorePath = FilePath });

    public ValueTask InitializeAsync() => ValueTask.CompletedTask;

    public async ValueTask DisposeAsync()
    {
        await _host.DisposeAsync();
        _limit.Dispose();
        Directory.Delete(_folder, recursive: true);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task A_member_that_has_dialled_in_is_still_known_after_a_month(bool isTrusted)
    {
        var clock = new LeapingTimeProvider();
        await using var founder = await PeeringTestPeer.StartAsync(Settings, peer => peer.Replica.TrustAll = isTrusted, clock);
        var left = new DisconnectionObserver();
        await founder.Peering.Peerstore.NamesPeers.WaitAsync(_limit.Token);
        using var observing = founder.Network.Host.Observe(left);
        Multiaddr address;
        await using (var other = await PeeringTestPeer.StartAsync(PeeringTestPeer.SettingsFor(PeeringTestPeer.SectionAt("127.0.0.4"))))
        {
            address = other.Address;
            await other.DialAsync(founder, _limit.Token);
            await left.Identified.Task.WaitAsync(_limit.Token);
        }

        await left.Disconnected.Task.WaitAsync(_limit.Token);
        clock.Leap = TimeSpan.FromDays(30);
        await founder.Peering.StopAsync(save: true, _limit.Token);

        // The host's own peerstore decides whether a peer that is cut off takes its pinset for the current one.
        Assert.Equal(isTrusted, founder.Protocols.KnowsPeers);
        Assert.Equal(isTrusted ? $"{address}\n" : "", await File.ReadAllTextAsync(FilePath, _limit.Token));
    }

    [Fact]
    public void The_address_that_worked_outlasts_a_connection_from_the_other_side()
    {
        var outer = Multiaddr.Parse("/ip4/203.0.113.1/tcp/19096");
        var inner = Multiaddr.Parse("/ip4/10.0.0.2/tcp/9096");
        var dialled = KeptAddresses.None.WithGiven(Multiaddr.Parse("/ip4/192.0.2.9/tcp/1")).WithConnection([inner], outer, false, 1);

        var kept = dialled.WithConnection([inner], Multiaddr.Parse("/ip4/203.0.113.7/tcp/50123"), true, 2);

        Assert.Equal([outer, inner, Multiaddr.Parse("/ip4/203.0.113.7/tcp/9096")], kept.All);
    }

    [Fact]
    public async Task Of_many_absent_peers_the_file_keeps_the_holders_the_trusted_and_the_first()
    {
        await File.WriteAllLinesAsync(FilePath, Enumerable.Range(1, 1000).Select(Line), _limit.Token);
        var peerstore = new PeerstoreManager(_host, Settings, NullLogger.Instance)
        {
            IsTrusted = static peer => peer == TestPeer.Id(900),
            Indispensable = new HashSet<PeerId> { TestPeer.Id(1000) },
        };

        await peerstore.ImportAsync(_limit.Token);
        await peerstore.SaveAsync(_limit.Token);

        var lines = await File.ReadAllLinesAsync(FilePath, _limit.Token);
        Assert.Equal(Enumerable.Range(1, 255).Append(900).Append(1000).Select(Line), lines);
        Assert.Equal(257, peerstore.GetByPriority().Count);
    }

    [Theory]
    [InlineData("silent", false)]
    [InlineData("drained when silent", true)]
    [InlineData("drained when silent, but a holder", false)]
    [InlineData("silent during its drain", false)]
    [InlineData("silent for a day during its drain", true)]
    [InlineData("drained, stopped and cancelled", true)]
    [InlineData("drained, cancelled and later silent", false)]
    public async Task A_peer_is_forgotten_only_when_the_operator_has_retired_it(string story, bool isForgotten)
    {
        await using var peer = new TestPeer(wrap: static inner => new FakePeersetConsensus(inner, TestPeer.Self));
        var (peerstore, worker) = await CreateWorkerAsync(peer);
        peer.HaveFreeSpace(1);
        if (story.EndsWith("a holder", StringComparison.Ordinal))
            await peer.ForceAsync(TestPeer.Request(1, TestPeer.Factors(1, 1)) with { Allocations = [Away] });
        await PassAsync(story.StartsWith("drained when", StringComparison.Ordinal) ? 2 : 0.1);

        var drain = new ClusterJob(ClusterJobType.Drain, Away) { Since = peer.Clock.GetUtcNow() };
        if (story != "silent")
            await peer.ForceAsync(drain.ToPin());
        await PassAsync(0.1);
        if (!story.StartsWith("drained when", StringComparison.Ordinal))
            peer.HaveFreeSpace(1);
        if (story.Contains("cancelled", StringComparison.Ordinal))
            await peer.Consensus.CommitAsync([StateOperation.Remove(drain.Cid)], _limit.Token);
        await PassAsync(0.1);
        if (story.EndsWith("later silent", StringComparison.Ordinal))
            peer.HaveFreeSpace(1);
        await PassAsync(story == "silent during its drain" ? 20 : story.StartsWith("silent", StringComparison.Ordinal) ? 1000 : 2);

        Assert.Equal(isForgotten, peerstore.GetByPriority().Count == 0);

        Task PassAsync(double hours)
        {
            peer.Clock.Advance(TimeSpan.FromHours(hours));
            return worker.StepAsync(_limit.Token);
        }
    }

    [Fact]
    public async Task In_Raft_mode_a_peer_is_forgotten_when_it_is_removed()
    {
        await using var peer = new TestPeer(wrap: static inner =>
            new FakePeersetConsensus(inner, TestPeer.Self) { HasExplicitPeerset = true, RemovalError = null, Members = { Away } });
        var (peerstore, worker) = await CreateWorkerAsync(peer);
        await peer.ForceAsync(new ClusterJob(ClusterJobType.Drain, Away) { Since = peer.Clock.GetUtcNow() }.ToPin());
        await worker.StepAsync(_limit.Token);
        Assert.Equal([Away], peerstore.GetByPriority());

        await peer.Consensus.RemovePeerAsync(Away, _limit.Token);
        await worker.StepAsync(_limit.Token);

        Assert.Empty(peerstore.GetByPriority());
    }

    [Fact]
    public async Task A_peer_that_is_alone_looks_again_who_is_behind_a_name()
    {
        var first = await PeeringTestPeer.StartAsync(PeeringTestPeer.SettingsFor(PeeringTestPeer.SectionAt("127.0.0.5")));
        var address = first.Address.WithoutPeer();
        var settings = PeeringTestPeer.SettingsFor(PeeringTestPeer.Section() with { PeerAddresses = [address] });
        await using var network = new ClusterNetwork(settings, TimeProvider.System, NullLoggerFactory.Instance);
        var peerstore = new PeerstoreManager(network.Host, settings, NullLogger.Instance);
        var resolver = peerstore.CreateNameResolver(static () => { });
        await resolver.StepAsync(_limit.Token);
        await first.DisposeAsync();
        await using var second = await PeeringTestPeer.StartAsync(
            PeeringTestPeer.SettingsFor(PeeringTestPeer.Section() with { ListenAddresses = [address] }));

        await resolver.StepAsync(_limit.Token);

        Assert.Equal(new[] { first.Id, second.Id }.Order(), peerstore.GetByPriority());
    }

    private static string Line(int number) => $"/ip4/127.0.0.1/tcp/{number}/p2p/{TestPeer.Id(number)}";

    private async Task<(PeerstoreManager Peerstore, DepartedPeerWorker Worker)> CreateWorkerAsync(TestPeer peer)
    {
        var settings = Settings with { Bootstrap = [Multiaddr.Parse(Line(1))] };
        var peerstore = new PeerstoreManager(_host, settings, NullLogger.Instance);
        await peerstore.ImportAsync(_limit.Token);
        return (peerstore, new DepartedPeerWorker(peer.Consensus, peer.Metrics, peerstore, peer.Clock));
    }

    private sealed class LeapingTimeProvider() : DelegatingTimeProvider(System)
    {
        public TimeSpan Leap { get; set; }

        public override DateTimeOffset GetUtcNow() => base.GetUtcNow() + Leap;
    }

    private sealed class DisconnectionObserver : IHostObserver
    {
        public TaskCompletionSource Identified { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);

        public TaskCompletionSource Disconnected { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);

        public void OnIdentified(PeerConnection connection) => Identified.TrySetResult();

        public void OnDisconnected(PeerConnection connection, bool last)
        {
            if (last)
                Disconnected.TrySetResult();
        }
    }
}
