using Cluster.Pinset.Changes;

namespace Cluster.Pinset.Tests;

public sealed class ChangeBufferTests
{
    [Fact]
    public void The_last_changes_stay_in_order_while_the_buffer_grows_and_drops_old_ones()
    {
        var buffer = new ChangeBuffer(0);

        // The second change pushes the first one out, so the oldest is no longer in the first place when the buffer grows.
        buffer.Publish([new(1, default, new byte[2 << 20]), new(2, default, new byte[1])], 2);
        for (var sequence = 3UL; sequence <= 10_000; sequence++)
        {
            buffer.Publish([new(sequence, default, new byte[1])], sequence);
            if (sequence == 1000)
                Assert.Equal(Enumerable.Range(2, 999), Read(buffer, after: 1));
        }

        Assert.Equal(Enumerable.Range(1809, 8192), Read(buffer, after: 1808));
        Assert.False(buffer.TryRead(1807, int.MaxValue, int.MaxValue, []));
    }

    private static IEnumerable<int> Read(ChangeBuffer buffer, ulong after)
    {
        List<StateChange> changes = [];
        Assert.True(buffer.TryRead(after, int.MaxValue, int.MaxValue, changes));
        return changes.Select(change => (int)change.Sequence);
    }
}
