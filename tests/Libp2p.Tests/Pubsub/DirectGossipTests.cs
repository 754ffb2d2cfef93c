using Libp2p.Pubsub;
using Libp2p.Wire;

namespace Libp2p.Tests.Pubsub;

/// <summary>Direct publishing with the parameters of a cluster, in which every host is connected to all others.</summary>
public sealed class DirectGossipTests
{
    private static readonly byte[][] Metrics = [[1], [2], [3], [4]];

    private static readonly GossipsubOptions MeshOnly = new()
    {
        Degree = 24,
        DegreeLow = 20,
        DegreeHigh = 48,
        DegreeOutbound = 8,
        DegreeLazy = 24,
        HistoryLength = 6,
        HistoryGossip = 2,
        HeartbeatInterval = TimeSpan.FromSeconds(10),
    };

    private static readonly GossipsubOptions Direct = MeshOnly with { MaxDirectPeers = 256 };
    private static readonly GossipsubOptions Patient = Direct with { PatientTopics = ["news"] };

    [Theory]
    [InlineData(4)]
    [InlineData(30)]
    [InlineData(100)]
    public void Messages_that_are_published_together_cost_each_host_two_frames(int hosts)
    {
        var gossip = Start(hosts, _ => Direct);
        var frames = CountFrames(gossip, () => gossip.Publish(1, Metrics));
        Assert.All(gossip.Deliveries, count => Assert.Equal(Metrics.Length, count));
        Assert.Equal(Enumerable.Range(0, hosts).Select(host => host == 1 ? 0 : 2), frames);
    }

    [Theory]
    [InlineData(2)]
    [InlineData(3)]
    [InlineData(30)]
    public void Patient_messages_cost_each_host_one_frame_and_are_offered_once(int hosts)
    {
        var gossip = Start(hosts, _ => Patient);
        Assert.Equal(Enumerable.Range(0, hosts).Select(host => host == 1 ? 0 : 1), CountFrames(gossip, () => gossip.Publish(1, Metrics)));
        Assert.Equal(hosts == 2 ? 0 : hosts - 1, CountFrames(gossip, gossip.Heartbeat).Sum());
        Assert.Equal(0, CountFrames(gossip, gossip.Heartbeat).Sum());
    }

    [Theory]
    [InlineData(3)]
    [InlineData(30)]
    public void A_patient_message_arrives_with_the_next_heartbeat_when_the_author_has_only_one_working_link(int hosts)
    {
        var gossip = Start(hosts, _ => Patient);
        gossip.IsLost = (from, to) => from == 0 && to != 2;
        gossip.Publish(0, Metrics[0]);
        gossip.Heartbeat();
        Assert.All(gossip.Deliveries, count => Assert.Equal(1, count));
    }

    [Fact]
    public void Patient_hosts_and_those_of_other_kinds_get_all_messages_of_each_other_at_once()
    {
        var gossip = Start(30, host => new[] { MeshOnly, Direct, Patient }[host % 3]);
        gossip.Disconnect(2, 5);
        for (var host = 0; host < 30; host++)
            gossip.Publish(host, Metrics[0]);
        Assert.All(gossip.Deliveries, count => Assert.Equal(30, count));
    }

    [Fact]
    public void Beyond_the_limit_the_mesh_carries_a_message_many_times()
    {
        var gossip = Start(30, _ => Direct with { MaxDirectPeers = 28 });
        Assert.InRange(CountFrames(gossip, () => gossip.Publish(0, Metrics[0])).Average(), 15, 29);
        Assert.All(gossip.Deliveries, count => Assert.Equal(1, count));
    }

    [Fact]
    public void A_heartbeat_offers_direct_messages_to_two_hosts()
    {
        var gossip = Start(60, _ => Direct);
        for (var host = 0; host < 60; host++)
            gossip.Publish(host, Metrics);
        Assert.InRange(CountFrames(gossip, gossip.Heartbeat).Sum(), 60, 2 * 60);
    }

    [Fact]
    public void A_message_arrives_at_once_when_the_author_has_only_one_working_link()
    {
        var gossip = Start(30, _ => Direct);
        gossip.IsLost = (from, to) => from == 0 && to != 7;
        gossip.Publish(0, Metrics[0]);
        Assert.All(gossip.Deliveries, count => Assert.Equal(1, count));
    }

    [Fact]
    public void An_offer_makes_up_for_a_message_that_both_frames_have_missed()
    {
        var gossip = Start(4, _ => Direct);
        gossip.IsLost = (_, to) => to == 3;
        gossip.Publish(0, Metrics[0]);
        Assert.Equal([1, 1, 1, 0], gossip.Deliveries);
        gossip.IsLost = (_, _) => false;
        gossip.Heartbeat();
        Assert.Equal([1, 1, 1, 1], gossip.Deliveries);
    }

    [Fact]
    public void A_host_that_has_just_reconnected_is_offered_no_old_messages()
    {
        var gossip = Start(4, _ => Direct);
        gossip.IsLost = (_, to) => to == 3;
        gossip.Publish(0, Metrics[0]);
        gossip.IsLost = (_, _) => false;
        for (var other = 0; other < 3; other++)
            gossip.Connect(3, other);
        gossip.Heartbeat();
        gossip.Heartbeat();
        Assert.Equal([1, 1, 1, 0], gossip.Deliveries);
    }

    [Fact]
    public void Hosts_that_are_not_connected_to_the_author_get_its_messages_at_once()
    {
        var gossip = Start(30, _ => Direct);
        for (var other = 10; other < 30; other++)
            gossip.Disconnect(0, other);
        gossip.Publish(0, Metrics[0]);
        Assert.All(gossip.Deliveries, count => Assert.Equal(1, count));
    }

    [Fact]
    public void Hosts_with_and_without_the_option_get_all_messages_of_each_other()
    {
        var gossip = Start(30, host => host % 3 == 0 ? MeshOnly : Direct);
        for (var host = 0; host < 30; host++)
            gossip.Publish(host, Metrics[0]);
        Assert.All(gossip.Deliveries, count => Assert.Equal(30, count));
    }

    [Fact]
    public void A_list_of_recipients_of_any_length_is_read_or_ignored()
    {
        var random = new Random(1);
        var message = PubsubMessage.Create(PrivateKey.FromEd25519Seed(new byte[32]), "news", new byte[1], 1);
        foreach (var length in Enumerable.Range(0, 40).Concat([4 * Recipients.MaxCount, 4 * (Recipients.MaxCount + 1)]))
        {
            var (list, frame) = (new byte[length], new System.Buffers.ArrayBufferWriter<byte>());
            random.NextBytes(list);
            new ProtoWriter(frame).Bytes(Recipients.FieldNumber, list);
            new ProtoWriter(frame).Bytes(2, message.Encoded.Span);
            Assert.True(PubsubRpc.TryParse(frame.WrittenSpan, out var rpc));
            int? expected = length % 4 == 0 && length <= 4 * Recipients.MaxCount ? length : null;
            Assert.Equal(expected, Assert.Single(rpc.Publish).Recipients?.ToBytes().Length);
        }
    }

    private static ConnectedGossip Start(int hosts, Func<int, GossipsubOptions> getOptions)
    {
        var gossip = new ConnectedGossip("news", [.. Enumerable.Range(0, hosts).Select(getOptions)]);
        for (var i = 0; i < 10; i++)
            gossip.Heartbeat();
        return gossip;
    }

    private static int[] CountFrames(ConnectedGossip gossip, Action act)
    {
        var frames = new int[gossip.Deliveries.Length];
        gossip.Arrived = (host, _) => frames[host]++;
        act();
        return frames;
    }
}
