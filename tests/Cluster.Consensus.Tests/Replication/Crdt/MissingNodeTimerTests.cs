using Cluster.Consensus.CrdtReplication;
using Cluster.Pinset;
using Cluster.Storage;
using Crdt;

namespace Cluster.Consensus.Tests.CrdtReplication;

public sealed class MissingNodeTimerTests : IDisposable
{
    private static readonly BlockId Lost = BlockId.FromBlock("lost"u8);

    private readonly string _folder = Directory.CreateTempSubdirectory("missing-nodes-").FullName;
    private readonly FakeTimeProvider _clock = new();

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    [Fact]
    public void The_wait_adds_up_the_running_time_of_a_peer_that_is_off_every_night()
    {
        Assert.True(RunPeer(TimeSpan.FromHours(10), Lost));
        Assert.True(RunPeer(TimeSpan.FromHours(10), Lost));
        Assert.False(RunPeer(TimeSpan.FromHours(10), Lost));
    }

    [Fact]
    public void Another_missing_node_gets_a_wait_of_its_own()
    {
        Assert.False(RunPeer(TimeSpan.FromHours(25), Lost));
        Assert.True(RunPeer(TimeSpan.FromHours(1), Lost, BlockId.FromBlock("later"u8)));
    }

    /// <summary>Returns whether a peer that starts after a night still waits when it has run for a time.</summary>
    private bool RunPeer(TimeSpan time, params BlockId[] missing)
    {
        _clock.Advance(TimeSpan.FromHours(14));
        using var database = Database.Open(_folder, new DatabaseOptions { Format = PinStore.Format });
        var timer = new MissingNodeTimer(database, _clock);
        timer.IsAnyAwaited(missing);
        _clock.Advance(time);
        return timer.IsAnyAwaited(missing);
    }
}
