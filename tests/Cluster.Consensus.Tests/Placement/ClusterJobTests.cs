using Cluster.Consensus.Replication;
using Cluster.Model;
using Cluster.Pinset;
using Cluster.Pinset.Records;
using Cluster.Pinset.SystemRecords;

namespace Cluster.Consensus.Tests.Placement;

public sealed class ClusterJobTests
{
    private static readonly ClusterJob Drain = new(ClusterJobType.Drain, TestPeer.Id(1));

    [Fact]
    public void Random_marks_survive_their_record()
    {
        var random = new Random(1);
        for (var i = 0; i < 500; i++)
        {
            var job = new ClusterJob((ClusterJobType)random.Next(256), i % 2 == 0 ? default : TestPeer.Id(random.Next()))
            {
                Since = DateTimeOffset.FromUnixTimeMilliseconds(random.NextInt64(1L << 42)),
                Until = i % 3 == 0 ? null : DateTimeOffset.FromUnixTimeMilliseconds(random.NextInt64(1L << 42)),
            };
            Assert.Equal(job, ClusterJob.FromPin(PinRecord.Read(PinRecord.ToBytes(job.ToPin()))));
        }
    }

    [Theory]
    [InlineData("since", "-1")]
    [InlineData("until", "999999999999999999")]
    [InlineData("peer", "nobody")]
    [InlineData("peer", "12D3KooWRN8KRjpyg9rsW2w7StbBRGper65psTZm68cjud9KAkaW")]
    public void A_mark_with_a_wrong_value_is_not_read(string key, string value)
    {
        var pin = Drain.ToPin();
        var metadata = Metadata.From(pin.Options.Metadata!.Where(entry => entry.Key != key).Append(KeyValuePair.Create(key, value)));
        Assert.Null(ClusterJob.FromPin(pin with { Options = pin.Options with { Metadata = metadata } }));
    }

    [Fact]
    public async Task A_mark_is_stored_and_replaced_with_the_state_but_is_no_pin()
    {
        await using var peer = new TestPeer();
        await peer.ForceAsync(Drain.ToPin(), Drain.ToPin());
        Assert.Equal([Drain], PinStore.Open(peer.Database).Jobs.All);
        Assert.Empty(peer.Copies.List());

        var rebalance = new ClusterJob(ClusterJobType.Rebalance);
        using (var replacement = peer.State.BeginReplacement())
        {
            replacement.Add(rebalance.ToPin());
            replacement.Finish();
        }

        Assert.Equal([rebalance], peer.State.Jobs.All);
        await peer.Consensus.CommitAsync([StateOperation.Remove(rebalance.Cid)], default);
        Assert.True(peer.State.IsEmpty);
    }
}
