using Cluster.Consensus.Replication;
using Cluster.Consensus.Tests.CrdtReplication;
using Cluster.Model;
using Cluster.Pinset.Changes;
using Cluster.Pinset.Records;
using static Cluster.Consensus.Tests.TestPeer;

namespace Cluster.Consensus.Tests.Pinning;

/// <summary>Watchers of the pinset learn of a new version before the old one is removed.</summary>
public sealed class UpdateOrderTests : IAsyncLifetime
{
    private static readonly StateOperation PinNew = StateOperation.Put(Request(2, new PinOptions { Name = "new", PinUpdate = Cid(1) }));
    private static readonly StateOperation UnpinOld = StateOperation.Remove(Cid(1));

    private readonly InMemoryCrdtNetwork _network = new();
    private CrdtTestPeer _writer = null!;
    private CrdtTestPeer _other = null!;

    public async ValueTask InitializeAsync()
    {
        _writer = new CrdtTestPeer(1, _network);
        _other = new CrdtTestPeer(2, _network);
        await _writer.PinAsync(1, "old");
        await CrdtTestPeer.ConvergeAsync(_writer, _other);
    }

    public async ValueTask DisposeAsync()
    {
        await _writer.DisposeAsync();
        await _other.DisposeAsync();
    }

    [Fact]
    public async Task The_new_version_comes_first_when_one_node_has_both_changes()
    {
        await CommitAsync(PinNew, UnpinOld);
        await CrdtTestPeer.ConvergeAsync(_writer, _other);

        Assert.Equal(["+new", "-old"], ReadChanges(_writer));
        Assert.Equal(["+new", "-old"], ReadChanges(_other));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task The_new_version_comes_first_when_the_removal_is_merged_first(bool restart)
    {
        await MergeOnlyAsync(UnpinOld);
        if (restart)
            await _other.RestartAsync();
        Assert.Empty(ReadChanges(_other));

        FetchTheRest();
        await CrdtTestPeer.ConvergeAsync(_writer, _other);
        Assert.Equal(["+new", "-old"], ReadChanges(_other));
    }

    [Fact]
    public async Task Local_writes_overrule_a_removal_that_waits()
    {
        await MergeOnlyAsync(UnpinOld);
        await _other.UnpinAsync(1);
        Assert.False(_other.State.Contains(Cid(1)));
        await _other.PinAsync(1, "again");

        FetchTheRest();
        await CrdtTestPeer.ConvergeAsync(_writer, _other);
        Assert.Equal(["-old", "+again", "+new"], ReadChanges(_other));
    }

    [Fact]
    public async Task More_waiting_removals_than_fit_one_write_all_take_effect()
    {
        var numbers = Enumerable.Range(10, 4200);
        await CommitAsync([.. numbers.Select(static number => StateOperation.Put(Request(number)))]);
        await CrdtTestPeer.ConvergeAsync(_writer, _other);
        await MergeOnlyAsync([.. numbers.Select(static number => StateOperation.Remove(Cid(number)))]);
        Assert.Equal(4201UL, _other.State.Totals.Count);

        FetchTheRest();
        await _other.UntilAsync(() => _other.State.Totals.Count == 2);
        await CrdtTestPeer.ConvergeAsync(_writer, _other);
    }

    [Fact]
    public async Task The_log_on_disk_keeps_the_first_place_of_a_new_version_until_it_is_unpinned()
    {
        foreach (var operation in new[] { PinNew, UnpinOld, PinNew, PinNew })
            await CommitAsync(operation);
        await _writer.RestartAsync();
        Assert.Equal(["+new", "-old", "+new"], ReadChanges(_writer));

        await _writer.UnpinAsync(2);
        await _writer.RestartAsync();
        Assert.Equal(["-old", "-new"], ReadChanges(_writer));
    }

    [Fact]
    public async Task A_new_version_that_is_rewritten_and_unpinned_in_one_write_leaves_only_that()
    {
        await using var peer = new TestPeer();
        await peer.Consensus.CommitAsync([PinNew, PinNew, PinNew, StateOperation.Remove(Cid(2))], default);

        var changes = new List<StateChange>();
        Assert.True(Pinset.PinStore.Open(peer.Database).TryReadChanges(0, 100, 1 << 20, changes));
        Assert.Equal(ChangeKind.Removed, Assert.Single(changes).Kind);
    }

    private static List<string> ReadChanges(CrdtTestPeer peer)
    {
        var changes = new List<StateChange>();
        Assert.True(peer.State.TryReadChanges(1, 100, 1 << 20, changes));
        return changes.ConvertAll(change => (change.Kind == ChangeKind.Put ? "+" : "-") + PinRecord.Read(change.Record.Span).Options.Name);
    }

    private async Task CommitAsync(params StateOperation[] operations) => await _writer.Consensus.CommitAsync(operations, default);

    /// <summary>Writes the new version and then the removals. The other peer gets the second node alone.</summary>
    private async Task MergeOnlyAsync(params StateOperation[] removals)
    {
        _network.Leave(_other.Id);
        await CommitAsync(PinNew);
        await CommitAsync(removals);
        _network.FetchLimit = _network.Fetches + 1;
        _other.Join();
        await _other.UntilAsync(() => _other.Missing == 1);
    }

    private void FetchTheRest()
    {
        _network.FetchLimit = int.MaxValue;
        _other.Join();
    }
}
