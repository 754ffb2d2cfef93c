using Cluster.Consensus.Peering;
using Cluster.Model;

namespace Cluster.Consensus.Tests.Peering;

public sealed class RenewalBufferTests
{
    private static readonly TimeSpan MaxDelay = TimeSpan.FromSeconds(4);

    private readonly FakeTimeProvider _time = new();
    private readonly RenewalBuffer _buffer = new(MaxDelay);

    private GoTime Now => GoTime.Now(_time);

    [Theory]
    [InlineData(15, "1", 30, 3.75)]
    [InlineData(1, "1", 30, 4)]
    [InlineData(29, "1", 30, 0.25)]
    [InlineData(31, "1", 30, 0)]
    [InlineData(15, "2", 30, 0)]
    [InlineData(15, "1", 5, 0)]
    public void Only_a_renewal_waits_and_not_until_its_predecessor_expires(int after, string value, int ttl, double expected)
    {
        _buffer.Add([Create(1, "1", 30)], Now);
        Assert.Equal(TimeSpan.Zero, _buffer.GetDelay(Now));
        Assert.Single(_buffer.Take(Now));
        Assert.Null(_buffer.GetDelay(Now));

        _time.Advance(TimeSpan.FromSeconds(after));
        _buffer.Add([Create(1, value, ttl)], Now);
        Assert.Equal(TimeSpan.FromSeconds(expected), _buffer.GetDelay(Now));
    }

    [Theory]
    [InlineData(10)]
    [InlineData(100)]
    public void Idle_peers_cause_the_same_few_messages_whatever_their_number(int peers)
    {
        var (expiries, messages) = (new Dictionary<Libp2p.PeerId, long>(), 0);

        // Each peer publishes every 15 seconds, for five minutes.
        for (var turn = 0; turn < 20 * peers; turn++)
        {
            _buffer.Add([Create(turn % peers, "1", 30)], Now);
            if (_buffer.GetDelay(Now) < TimeSpan.FromSeconds(15) / peers)
            {
                foreach (var metric in _buffer.Take(Now))
                    expiries[metric.Peer] = metric.Expire;
                messages += turn < peers ? 0 : 1;
            }

            _time.Advance(TimeSpan.FromSeconds(15) / peers);
            Assert.All(expiries.Values, expire => Assert.True(expire > Now.UnixNanoseconds + 10_000_000_000));
        }

        Assert.InRange(messages, 1, 300 / 3);
    }

    private Metric Create(int peer, string value, int ttl) => new()
    {
        Name = "ping",
        Peer = TestPeer.Id(peer),
        Value = value,
        Valid = true,
        Expire = Now.UnixNanoseconds + (ttl * 1_000_000_000L),
        ReceivedAt = Now.UnixNanoseconds,
    };
}
