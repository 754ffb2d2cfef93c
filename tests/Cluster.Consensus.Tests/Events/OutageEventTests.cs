using Cluster.Consensus.Events;
using Cluster.Consensus.Tests.Placement;
using Cluster.Contracts;
using Cluster.Contracts.Api.V1;
using Cluster.Hosting.Workers;
using Cluster.Model;
using Cluster.Pinset.SystemRecords;
using Cluster.Storage;
using static Cluster.Consensus.Tests.TestPeer;

namespace Cluster.Consensus.Tests.Events;

public sealed class OutageEventTests : IAsyncLifetime
{
    private readonly MoveFixture _cluster = new(MoveFixture.Automatic, 1, 2, 3);

    private TestPeer Peer => _cluster.Peer;

    private EventFilter Filter => new(EventTypes.Select([])) { PeerNames = Peer.Metrics };

    public ValueTask InitializeAsync() => ValueTask.CompletedTask;

    public ValueTask DisposeAsync() => _cluster.DisposeAsync();

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task An_outage_its_pins_and_the_recovery_are_recorded_once_without_a_reader(bool isRepairedFirst)
    {
        await _cluster.PinAsync([1, 2], count: 3);
        await _cluster.PinAsync([2, 3]);
        _cluster.Set(3, CopyState.Waiting);
        _cluster.Kill(1);
        if (isRepairedFirst)
            await _cluster.RunAsync();
        Assert.Equal(["peer.away p1 3"], await NoticeAsync(1));
        await _cluster.RunAsync();
        Assert.Empty(await StepAsync(Peer.Create<ReplacementObserver>()));

        // A new observer, as after a restart.
        _cluster.Set(3, CopyState.Good);
        Assert.Equal(["peer.replaced p1 3"], await StepAsync(Peer.Create<ReplacementObserver>()));
        Assert.Equal(Pace.Idle, await Peer.Create<ReplacementObserver>().StepAsync(default));
    }

    [Fact]
    public async Task An_outage_that_lasts_without_a_repair_costs_no_count()
    {
        await _cluster.PinAsync([2, 3], count: 200);
        await _cluster.PinAsync([1, 2], count: 200);
        _cluster.Kill(1);
        await NoticeAsync(1);
        var observer = Peer.Create<ReplacementObserver>();
        await observer.StepAsync(default);
        var before = Peer.Copies.Counted;
        await observer.StepAsync(default);
        Assert.Equal(before, Peer.Copies.Counted);
    }

    [Theory]
    [InlineData(1, false)]
    [InlineData(2, true)]
    public async Task A_peer_that_returns_or_is_not_missed_is_not_called_replaced(int minimum, bool returns)
    {
        await _cluster.PinAsync([1, 2], minimum: minimum);
        _cluster.Kill(1);
        await NoticeAsync(1);
        var observer = Peer.Create<ReplacementObserver>();
        Assert.Empty(await StepAsync(observer));
        if (returns)
        {
            _cluster.Revive(1);
            Assert.Equal(["peer.back p1 0"], await StepAsync(Peer.Create<PeerObserver>()));
        }

        Assert.Empty(await StepAsync(observer));
        Assert.Empty(Peer.Database.ReadRows(ObserverKeys.Outages, 1));
    }

    [Fact]
    public async Task A_maintenance_has_one_event_when_it_starts_and_one_when_it_expires_or_is_cancelled()
    {
        await _cluster.Commands.StartMaintenanceAsync(Id(1), TimeSpan.FromMinutes(10), default);
        await _cluster.Commands.StartMaintenanceAsync(Id(2), TimeSpan.FromHours(1), default);
        Assert.Equal(["peer.maintenance_started p1 0", "peer.maintenance_started p2 0"], (await ObserveAsync()).Order());
        var end = Assert.Single(List("P2")).EndTime.ToDateTimeOffset();
        Assert.Equal(Peer.State.Jobs.All.Max(static job => job.Until), end);
        _cluster.Pass(TimeSpan.FromMinutes(10));
        Assert.Equal(["peer.maintenance_ended p1 0"], await ObserveAsync());
        await _cluster.Commands.CancelAsync(ClusterJobType.Maintenance, Id(2), default);
        Assert.Equal(["peer.maintenance_ended p2 0"], await ObserveAsync());

        Task<string[]> ObserveAsync() => StepAsync(Peer.Create<MaintenanceObserver>());
    }

    [Fact]
    public async Task A_move_names_its_peers_and_is_found_by_their_names_or_its_CID()
    {
        await _cluster.PinAsync([1, 2]);
        await _cluster.Commands.MoveAsync(Cid(1), [Id(2), Id(3)], default);
        await _cluster.RunAsync();
        Assert.Equal(["p1 > ", "p1 > p3"], List("p1").Select(static move => $"{Join(move.SourcePeers)} > {Join(move.TargetPeers)}"));
        Assert.Empty(List("p2"));
        Assert.Equal(3, List($" https://example.org/ipfs/{Cid(1)}/ ").Count);
        Assert.Empty(List($"{Cid(2)}"));

        static string Join(IEnumerable<PeerName> peers) => string.Join(',', peers.Select(static peer => peer.Name));
    }

    [Theory]
    [InlineData(10, null, "expired")]
    [InlineData(1, null, "")]
    [InlineData(10, "anna", "")]
    public async Task An_expiry_differs_from_an_unpin(int minutes, string? remover, string expected)
    {
        var expiry = GoTime.FromDateTimeOffset(Peer.Clock.GetUtcNow().AddMinutes(5));
        await Peer.ForceAsync(Request(1, Factors(1, 1) with { Name = "Report", ExpireAt = expiry }) with { Allocations = [Id(1)] });
        _cluster.Pass(TimeSpan.FromMinutes(minutes));
        using (var transaction = Peer.State.Begin())
        {
            transaction.Remove(Cid(1), remover);
            transaction.Commit(Durability.Buffered);
        }

        Assert.Equal([("pin.removed", expected), ("pin.added", "new")], List(" repo").Select(static each => (each.Type, each.Change)));
    }

    private List<Event> List(string name) => [.. EventLister.List(Peer.State, new() { Name = name }, Filter, default).Events];

    private Task<string[]> NoticeAsync(int peer)
    {
        var observer = Peer.Create<PeerObserver>();
        observer.OnAlert(Id(peer));
        return StepAsync(observer);
    }

    /// <summary>Makes more steps than any test needs, and returns their events.</summary>
    private async Task<string[]> StepAsync(IWorker observer)
    {
        var cursor = Peer.State.Journal.End.ToString();
        for (var i = 0; i < 3; i++)
            await observer.StepAsync(default);
        return [.. Peer.State.ReadEvents(Filter, cursor).Select(static each => $"{each.Type} {each.PeerName} {each.PinCount}")];
    }
}
