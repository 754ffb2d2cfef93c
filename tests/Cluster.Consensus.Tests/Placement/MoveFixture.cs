using Cluster.Consensus.Census;
using Cluster.Consensus.Placement;
using Cluster.Consensus.Tests.PeerRpc;
using Microsoft.Extensions.DependencyInjection;
using static Cluster.Consensus.Tests.TestPeer;

namespace Cluster.Consensus.Tests.Placement;

/// <summary>A coordinator whose steps the test makes, in a peerset of the peers 0 (itself) to 4.</summary>
internal sealed class MoveFixture : IAsyncDisposable
{
    private readonly List<int> _up;
    private MoveFinisher _finisher = null!;
    private int _pins;

    /// <param name="options">The settings.</param>
    /// <param name="up">The peers that have metrics.</param>
    public MoveFixture(ClusterOptions options, params int[] up)
        : this(options, hasExplicitPeerset: true, up)
    {
    }

    /// <param name="options">The settings.</param>
    /// <param name="hasExplicitPeerset">Whether the peerset is that of Raft mode.</param>
    /// <param name="up">The peers that have metrics.</param>
    public MoveFixture(ClusterOptions options, bool hasExplicitPeerset, params int[] up)
    {
        Peer = new TestPeer(
            options,
            wrap: inner => new FakePeersetConsensus(inner, Self) { HasExplicitPeerset = hasExplicitPeerset, RemovalError = null },
            replace: services => services.AddSingleton<IDetourSource>(new FixedDetours()));
        Peerset.Members.UnionWith(Enumerable.Range(1, 4).Select(Id));
        Peerset.Trusted.UnionWith(Peerset.Members);
        Peer.Copies.Members.UnionWith([Self, .. Peerset.Members]);
        Peer.Readiness.SetReady();
        Peer.HaveFreeSpace(up);
        _up = [.. up];
        Restart();
    }

    public static ClusterOptions Manual { get; } = new() { AllocateBy = ["freespace"] };

    public static ClusterOptions Automatic { get; } = Manual with { DisableRepinning = false };

    public TestPeer Peer { get; }

    public FakePeersetConsensus Peerset => (FakePeersetConsensus)Peer.Consensus;

    /// <summary>The region of each peer, by its number. The peers that are up publish it whenever time passes.</summary>
    public string[] Regions { get; set; } = [];

    public MoveStarter Starter { get; private set; } = null!;

    public PlacementCommands Commands => Peer.Get<PlacementCommands>();

    public MoveSurvey Survey => Peer.Get<MoveSurvey>();

    /// <summary>Number of changes of the pinset besides the pins of the test.</summary>
    public long Writes => (long)Peer.State.Totals.Sequence - _pins;

    public void Restart()
    {
        var coordinator = Peer.Create<MoveCoordinator>();
        Starter = Peer.Create<MoveStarter>(coordinator);
        _finisher = Peer.Create<MoveFinisher>(coordinator);
    }

    /// <summary>Adds pins, numbered from 1, whose factors are the number of their holders unless a minimum is given.</summary>
    public async Task PinAsync(int[] holders, int count = 1, int? minimum = null)
    {
        var factors = Factors(minimum ?? holders.Length, Math.Max(minimum ?? 0, holders.Length));
        var pin = Request(0, factors) with { Allocations = [.. holders.Select(Id)] };
        await Peer.ForceAsync([.. Enumerable.Range(0, count).Select(_ => pin with { Cid = Cid(++_pins) })]);
    }

    public void Set(int peer, CopyState state) => Peer.Copies.States[Id(peer)] = state;

    /// <summary>Lets the metrics of a peer expire, which takes an hour.</summary>
    public void Kill(int peer, bool alerts = true)
    {
        _up.Remove(peer);
        Set(peer, CopyState.Absent);
        Pass(TimeSpan.FromMinutes(61));
        if (alerts)
            Peer.Faults.OnAlert(Id(peer));
    }

    /// <summary>Brings a peer back with its copies.</summary>
    public void Revive(int peer)
    {
        _up.Add(peer);
        Set(peer, CopyState.Good);
        Pass(TimeSpan.Zero);
    }

    public void Pass(TimeSpan time)
    {
        Peer.Clock.Advance(time);
        Peer.HaveFreeSpace([.. _up]);
        var tags = _up.Where(peer => peer < Regions.Length)
            .Select(peer => Peer.Metrics.Find(Id(peer), "ping")! with { Name = "tag:group", Value = Regions[peer], Partitionable = true });
        Peer.Metrics.Update([.. tags], []);
    }

    /// <summary>Lets a peer publish another amount of free space, a second later. It holds until time passes again.</summary>
    public void ReportRoom(int peer, long bytes)
    {
        Peer.Clock.Advance(TimeSpan.FromSeconds(1));
        var last = Peer.Metrics.Find(Id(peer), "freespace")!;
        Peer.Metrics.Update([last with { Weight = bytes, Expire = last.Expire + 1 }], []);
    }

    /// <summary>Makes steps until none gets further.</summary>
    public async Task RunAsync()
    {
        for (var steps = 0; await Starter.StepAsync(default) | await _finisher.StepAsync(default); steps++)
            Assert.InRange(steps, 0, 1000);
    }

    /// <summary>Returns the numbers of a pin's holders; those that leave are in brackets.</summary>
    public string GetHolders(int number = 1)
    {
        var pin = Peer.State.Find(Cid(number))!;
        var holders = Enumerable.Range(0, 5).Where(peer => pin.IsAllocatedTo(Id(peer)));
        return string.Join(' ', holders.Select(peer => pin.LeavingPeers.Contains(Id(peer)) ? $"({peer})" : $"{peer}"));
    }

    public int CountPins(int peer) => Peer.Copies.List().Count(pin => pin.IsAllocatedTo(Id(peer)));

    public ValueTask DisposeAsync() => Peer.DisposeAsync();
}
