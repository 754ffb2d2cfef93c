using Cluster.Consensus.CrdtReplication;
using Cluster.Consensus.PeerRpc;
using Cluster.Consensus.Replication;
using Cluster.Model;
using Cluster.Model.PinningService;
using Cluster.Pinset;
using Cluster.Pinset.CrdtStore;
using Cluster.Pinset.SystemRecords;
using Cluster.Storage;
using Crdt;
using Crdt.States;
using Microsoft.Extensions.Logging.Abstractions;

namespace Cluster.Consensus.Tests.CrdtReplication;

[Trait("Category", "Slow")]
public sealed class BoundedHistoryTests
{
    private static readonly CrdtOptions Unlimited = new() { HistoryInterval = TimeSpan.FromMilliseconds(50) };
    private static readonly CrdtOptions Limited = Unlimited with { MaxHistoryBytes = 1 };

    [Fact]
    public async Task Both_sides_of_a_partition_keep_their_pins_and_unpins_without_history()
    {
        await using var a = await CrdtTestPeer.OnLoopback(10, settings: Limited).StartAsync();
        await using var b = await CrdtTestPeer.OnLoopback(10, settings: Limited).StartAsync();
        var before = b.State.Totals;
        var mark = new ClusterJob(ClusterJobType.Drain, a.Id);
        await CommitAsync(a, Unpin(1), Unpin(2), StateOperation.Put(mark.ToPin()), Pin(20), Pin(21));
        await CommitAsync(b, Unpin(3), Pin(2), Pin(30), Pin(31));
        await Task.WhenAll(UntilTrimmedAsync(a), UntilTrimmedAsync(b));

        await b.DialAsync(a);

        int[] expected = [0, 2, 4, 5, 6, 7, 8, 9, 20, 21, 30, 31];
        foreach (var peer in new[] { a, b })
        {
            await Eventually.HoldsAsync(
                () => Enumerable.Range(0, 40).Where(i => peer.State.Contains(TestPeer.Cid(i))).SequenceEqual(expected));
            await Eventually.HoldsAsync(() => peer.Consensus.StateMerges == 1 && peer.State.Totals.Count == 12);
        }

        await b.CatchUpAsync(a);
        Assert.Equal([mark], b.State.Jobs.All);
        Assert.Equal(before.Epoch.ToArray(), b.State.Totals.Epoch.ToArray());

        // The tracker learns of the removal as of any other, and after all additions.
        List<Pinset.Changes.StateChange> changes = [];
        Assert.True(b.State.TryReadChanges(before.Sequence, 100, int.MaxValue, changes));
        Assert.Equal(Pinset.Changes.ChangeKind.Removed, changes[^1].Kind);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Catching_up_waits_for_the_removals_of_an_absence(bool isTrimmed)
    {
        // The interval also bounds the wait for a block that no node has.
        var settings = (isTrimmed ? Limited : Unlimited) with { HistoryInterval = TimeSpan.FromSeconds(1) };
        await using var away = await CrdtTestPeer.OnLoopback(10, settings: settings).StartAsync();
        Assert.Equal(PeerContact.Current, await away.Consensus.CatchUpWithPeersAsync(default));
        away.Network.Host.Peerstore.AddAddresses(TestPeer.Id(7), [Libp2p.Multiaddr.Parse("/ip4/127.0.0.1/tcp/1")], TimeSpan.FromHours(1));
        Assert.Equal(PeerContact.None, await away.Consensus.CatchUpWithPeersAsync(default));

        await using (var other = await CrdtTestPeer.OnLoopback(10, settings: settings).StartAsync())
        {
            await CommitAsync(other, Unpin(1), Pin(20), Pin(21));
            if (isTrimmed)
                await UntilTrimmedAsync(other);
            away.Network.Host.Peerstore.AddAddresses(other.Id, other.Network.Host.ListenAddresses, TimeSpan.FromHours(1));
            Assert.Equal(PeerContact.Current, await away.Consensus.CatchUpWithPeersAsync(default));
            Assert.False(away.State.Contains(TestPeer.Cid(1)));
        }

        Assert.Equal(PeerContact.None, await away.Consensus.CatchUpWithPeersAsync(default));
    }

    [Fact]
    public async Task A_follower_without_a_limit_joins_by_a_state_and_gives_none()
    {
        await using var source = await CrdtTestPeer.OnLoopback(3000, settings: Limited with { TrustAll = false }).StartAsync();
        await UntilTrimmedAsync(source);
        await using var follower = await CrdtTestPeer.OnLoopback(settings: Unlimited).StartAsync();
        await follower.DialAsync(source);
        await Eventually.HoldsAsync(() => follower.Consensus.StateMerges == 1);
        await follower.CatchUpAsync(source);
        Assert.False(ReadHistory(follower).IsComplete);
        Assert.False(StateMerge.HasStagedPages(new CrdtStoreReader(follower.State)));
        Assert.Empty(new StateProtocol(source.Network.Host, source.State, source.Consensus.IsTrusted, NullLogger.Instance).GetSources());
    }

    [Fact]
    public async Task A_source_keeps_the_nodes_that_are_written_while_it_sends_its_state()
    {
        await using var source = await CrdtTestPeer.OnLoopback(settings: Limited).StartAsync();

        // More than the buffers of a stream hold.
        var options = CrdtTestPeer.Pin(0).Options with { Name = new string('n', 100_000) };
        for (var i = 10; i < 70; i++)
            await CommitAsync(source, StateOperation.Put(CrdtTestPeer.Pin(i) with { Options = options }));
        await UntilTrimmedAsync(source);
        await using var peer = await CrdtTestPeer.OnLoopback(settings: Unlimited with { TrustAll = false }).StartAsync();
        await peer.DialAsync(source);
        var client = new StateProtocol(peer.Network.Host, peer.State, static _ => true, NullLogger.Instance);

        await client.DownloadAsync(source.Id, (number, _) => number == 0 ? WriteAsync() : Task.CompletedTask, default);

        await UntilTrimmedAsync(source);

        int CountDelays() => source.Log.Lines.Count(line => line.Text.StartsWith("keeping the history", StringComparison.Ordinal));

        async Task WriteAsync()
        {
            await CommitAsync(source, Pin(1));
            var node = Assert.Single(source.Heads.Keys);
            await CommitAsync(source, Pin(2));
            var delays = CountDelays();
            await Eventually.HoldsAsync(() => CountDelays() >= delays + 3);
            Assert.True(MerkleCrdt.TryGetBlock(new CrdtStoreReader(source.State), node, out _));
        }
    }

    [Fact]
    public async Task A_merge_continues_after_a_kill_and_settles_no_pin_until_its_end()
    {
        await using var source = await CrdtTestPeer.OnLoopback(5).StartAsync();
        await CommitAsync(source, Unpin(1), Pin(20));
        await using var peer = new CrdtTestPeer(1, new InMemoryCrdtNetwork(), Unlimited);
        var settle = StateOperation.Review(TestPeer.Cid(30), GoTime.FromUnix(1_700_000_000));
        await peer.Consensus.CommitAsync([StateOperation.Put(RequestedContent.Mark(CrdtTestPeer.Pin(30)))], default);
        await peer.Consensus.ShutdownAsync(default);
        BeginMerge(peer.State, source.State);
        await peer.CrashAsync();

        await peer.Consensus.CommitAsync([settle], default);
        Assert.True(RequestedContent.IsMarked(peer.State.Find(TestPeer.Cid(30))!));
        Assert.False(peer.Consensus.StateMergedAsync(default).IsCompleted);
        Assert.False(peer.Consensus.Includes(source.Consensus.GetPosition()));

        await using var unconnected = CrdtTestPeer.OnLoopback();
        peer.Consensus.StartHistory(unconnected.Network.Host);
        await peer.UntilAsync(() => peer.Consensus.StateMergedAsync(default).IsCompleted);
        Assert.Equal([0, 2, 3, 4, 20, 30], Enumerable.Range(0, 40).Where(i => peer.State.Contains(TestPeer.Cid(i))));
        Assert.True(peer.Consensus.Includes(source.Consensus.GetPosition()));
        await peer.Consensus.CommitAsync([settle], default);
        Assert.False(peer.State.Find(TestPeer.Cid(30)) is { } pin && RequestedContent.IsMarked(pin));
    }

    [Fact]
    public async Task An_old_trusted_peer_suspends_the_limit_until_it_is_removed()
    {
        await using var peer = await CrdtTestPeer.OnLoopback(settings: Limited).StartAsync();
        await using (var old = await StartOldAsync())
        {
            await old.DialAsync(peer);
            await Eventually.HoldsAsync(
                () => peer.Log.Lines.Any(line => line.Text.Contains($"not applied: {old.Id}", StringComparison.Ordinal)));
        }

        await CommitAsync(peer, Pin(1), Pin(1), Pin(1));
        Assert.Equal(3, CountAdditions(peer, 1));
        Assert.True(ReadHistory(peer).IsComplete);
        var restarted = new LegacyPeerWatcher(peer.Network.Host, peer.State, static _ => true, static () => [], NullLogger.Instance);

        await peer.Consensus.RemovePeerAsync(Assert.Single(await restarted.FindBlockersAsync(default)), default);

        await UntilTrimmedAsync(peer);
        await Eventually.HoldsAsync(() => peer.Consensus.LegacyPeers!.AreAllCurrent);
        await CommitAsync(peer, Pin(1));
        Assert.Equal(1, CountAdditions(peer, 1));
    }

    [Fact]
    public async Task An_untrusted_old_peer_raises_an_alert_and_suspends_nothing()
    {
        await using var peer = await CrdtTestPeer.OnLoopback(settings: Limited with { TrustAll = false }).StartAsync();
        var alerts = new AlertList();
        using var reporter = new HistoryHostedService(peer.Consensus, alerts, TimeProvider.System);
        await using var old = await StartOldAsync();
        await old.DialAsync(peer);
        await CommitAsync(peer, Pin(1), Pin(2));
        await UntilTrimmedAsync(peer);
        await Eventually.HoldsAsync(() => alerts.NewestFirst().Count > 0);
        Assert.Equal(old.Id.Bytes.ToArray(), Assert.Single(alerts.NewestFirst()).Metric.Peer.ToByteArray());
    }

    [Fact]
    public async Task A_repeated_pin_writes_a_constant_number_of_bytes()
    {
        await using var peer = new CrdtTestPeer(1, new InMemoryCrdtNetwork());
        List<long> written = [];
        for (var i = 0; i < 100; i++)
        {
            var before = peer.LogBytes();
            await peer.PinAsync(1);
            written.Add(peer.LogBytes() - before);
        }

        Assert.InRange(written[^1], 1, written[10] + 32);
        await peer.UnpinAsync(1);
        Assert.Empty(MerkleCrdt.All(peer.Set));
    }

    [Theory, InlineData(0, 128, 65_536), InlineData(1, 4, 4096), InlineData(8, 8, 32_768), InlineData(256, 128, 65_536)]
    public void A_small_limit_bounds_the_journal_and_only_confirmed_removals(long limitMiB, long journalMiB, int removals) => Assert.Equal(
        new PinStoreOptions { MaxJournalBytes = journalMiB << 20, MaxRemovals = removals },
        new PinStoreOptions().WithHistoryLimit(limitMiB << 20));

    [Fact]
    public void A_jump_of_the_wall_clock_is_detected_once()
    {
        var timeProvider = new ShiftedTimeProvider(new FakeTimeProvider());
        var detector = new ClockJumpDetector(timeProvider);
        Assert.False(detector.HasJumped());
        timeProvider.Shift = TimeSpan.FromHours(1);
        Assert.True(detector.HasJumped());
        Assert.False(detector.HasJumped());
    }

    private static StateOperation Pin(int number) => StateOperation.Put(CrdtTestPeer.Pin(number));

    private static StateOperation Unpin(int number) => StateOperation.Remove(TestPeer.Cid(number));

    private static BlockHistory ReadHistory(CrdtTestPeer peer) => BlockHistory.Read(new CrdtStoreReader(peer.State));

    private static int CountAdditions(CrdtTestPeer peer, int number) =>
        new AdditionReader(new CrdtStoreReader(peer.State)).Read(CrdtPinEntry.FromCid(TestPeer.Cid(number))).Count();

    private static Task UntilTrimmedAsync(CrdtTestPeer peer) => Eventually.HoldsAsync(
        () => ReadHistory(peer).Bytes == peer.Heads.Keys.Sum(head => new CrdtStoreReader(peer.State).SizeOf(MerkleCrdt.KeyOfBlock(head))));

    private static async Task CommitAsync(CrdtTestPeer peer, params StateOperation[] operations)
    {
        foreach (var operation in operations)
            await peer.Consensus.CommitAsync([operation], default);
    }

    private static async Task<CrdtTestPeer> StartOldAsync()
    {
        var old = await CrdtTestPeer.OnLoopback().StartAsync();
        old.Network.Host.RemoveHandler(StateProtocol.Protocol);
        old.Network.Host.Handle(PeerRpcClient.Protocol, static (_, _) => Task.CompletedTask);
        return old;
    }

    private static void BeginMerge(PinStore store, PinStore source)
    {
        using var transaction = store.Begin();
        var set = new CrdtTransaction(store.Database, transaction.Batch, transaction.DagKeyPrefix);
        var pages = 0;
        foreach (var page in StateSource.ReadPages(new CrdtStoreReader(source)).SkipLast(1))
            StateMerge.Stage(set, pages++, page);
        MerkleCrdt.Open(set).BeginStateMerge(set, pages, new CrdtOutput());
        transaction.Commit(Durability.Synced);
    }
}
