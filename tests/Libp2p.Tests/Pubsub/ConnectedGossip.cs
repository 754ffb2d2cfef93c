using Libp2p.Pubsub;

namespace Libp2p.Tests.Pubsub;

/// <summary>
/// The gossip of hosts that are all connected to each other, as the peers of a cluster are. Frames are encoded and parsed, and each call
/// returns when all frames that it has caused have arrived.
/// </summary>
internal sealed class ConnectedGossip
{
    private readonly PrivateKey[] _keys;
    private readonly GossipsubCore[] _cores;
    private readonly Dictionary<PeerId, int> _numbers = [];
    private readonly Queue<(int From, int To, byte[] Bytes)> _frames = [];
    private readonly TimeSpan _heartbeatInterval;
    private DateTimeOffset _now = DateTimeOffset.UnixEpoch;
    private ulong _sequence;

    /// <summary>Connects one host for each of the options, and subscribes all to a topic.</summary>
    public ConnectedGossip(string topic, IReadOnlyList<GossipsubOptions> options)
    {
        (Topic, _heartbeatInterval) = (topic, options[0].HeartbeatInterval);
        _keys = [.. options.Select((_, number) => PrivateKey.FromEd25519Seed([.. new byte[28], .. BitConverter.GetBytes(number)]))];
        _cores = [.. options.Select((each, number) => new GossipsubCore(_keys[number].PeerId, each, new Random(number)))];
        Deliveries = new int[options.Count];
        for (var host = 0; host < options.Count; host++)
        {
            _numbers[_keys[host].PeerId] = host;
            Run(host, (core, output) => core.Subscribe(topic, _now, output));
            for (var other = 0; other < host; other++)
                Connect(host, other);
        }
    }

    public string Topic { get; }

    /// <summary>The number of messages that each host has delivered to its subscriber, its own included.</summary>
    public int[] Deliveries { get; }

    /// <summary>Receives the host at which a frame arrives, and the length of the frame.</summary>
    public Action<int, int> Arrived { get; set; } = static (_, _) => { };

    /// <summary>Returns whether the frames from one host to another are lost, without either of them noticing.</summary>
    public Func<int, int, bool> IsLost { get; set; } = static (_, _) => false;

    /// <summary>Opens the streams between two hosts. If they had some, those are replaced.</summary>
    public void Connect(int one, int other)
    {
        Run(one, (core, output) => core.AddPeer(_keys[other].PeerId, "/meshsub/1.2.0", outbound: true, _now, output));
        Run(other, (core, output) => core.AddPeer(_keys[one].PeerId, "/meshsub/1.2.0", outbound: false, _now, output));
    }

    public void Disconnect(int one, int other)
    {
        _cores[one].ForgetPeer(_keys[other].PeerId);
        _cores[other].ForgetPeer(_keys[one].PeerId);
    }

    /// <summary>Publishes messages together.</summary>
    public void Publish(int host, params byte[][] messages) => Run(host, (core, output) =>
    {
        foreach (var data in messages)
            core.Publish(PubsubMessage.Create(_keys[host], Topic, data, ++_sequence), _now, output);
    });

    /// <summary>Lets one interval pass, and runs the heartbeat of every host.</summary>
    public void Heartbeat()
    {
        _now += _heartbeatInterval;
        for (var host = 0; host < _cores.Length; host++)
            Run(host, (core, output) => core.Heartbeat(_now, output));
    }

    private void Run(int host, Action<GossipsubCore, GossipsubOutput> act)
    {
        Apply(host, act);
        while (_frames.TryDequeue(out var frame))
        {
            Arrived(frame.To, frame.Bytes.Length);
            Apply(frame.To, (core, output) => Receive(core, _keys[frame.From].PeerId, frame.Bytes, output));
        }
    }

    private void Apply(int host, Action<GossipsubCore, GossipsubOutput> act)
    {
        var output = new GossipsubOutput();
        act(_cores[host], output);
        Deliveries[host] += output.Deliveries.Count;
        foreach (var (peer, rpc) in output.Frames.Where(frame => !frame.Rpc.IsEmpty && !IsLost(host, _numbers[frame.Peer])))
            _frames.Enqueue((host, _numbers[peer], rpc.Encode()));
    }

    private void Receive(GossipsubCore core, PeerId sender, byte[] bytes, GossipsubOutput output)
    {
        var rpc = PubsubRpc.TryParse(bytes, out var parsed) ? parsed : throw new InvalidDataException("a frame cannot be read");
        core.Receive(sender, rpc, _now, output);
        foreach (var message in rpc.Publish.Where(core.Wants))
            core.Deliver(message, sender, _now, output);
    }
}
