namespace Libp2p.Pubsub;

/// <summary>Parameters of gossipsub; the defaults are those of go-libp2p-pubsub.</summary>
public sealed record GossipsubOptions
{
    /// <summary>Mesh peers of a topic aimed at (D).</summary>
    public int Degree { get; init; } = 6;

    /// <summary>Below this many mesh peers a heartbeat grafts (Dlo).</summary>
    public int DegreeLow { get; init; } = 5;

    /// <summary>Above this many mesh peers a heartbeat prunes (Dhi).</summary>
    public int DegreeHigh { get; init; } = 12;

    /// <summary>Minimum number of outbound mesh peers (Dout), so that inbound peers alone cannot fill a mesh.</summary>
    public int DegreeOutbound { get; init; } = 2;

    /// <summary>Minimum number of peers outside of the mesh that receive gossip at each heartbeat (Dlazy).</summary>
    public int DegreeLazy { get; init; } = 6;

    /// <summary>Share of the peers outside of the mesh that receive gossip at each heartbeat, 0 to 1.</summary>
    public double GossipFactor { get; init; } = 0.25;

    /// <summary>Time between heartbeats.</summary>
    public TimeSpan HeartbeatInterval { get; init; } = TimeSpan.FromSeconds(1);

    /// <summary>Time from the start to the first heartbeat.</summary>
    public TimeSpan HeartbeatInitialDelay { get; init; } = TimeSpan.FromMilliseconds(100);

    /// <summary>Number of heartbeats for which messages are kept for IWANT.</summary>
    public int HistoryLength { get; init; } = 5;

    /// <summary>Number of heartbeats for which messages are announced by IHAVE.</summary>
    public int HistoryGossip { get; init; } = 3;

    /// <summary>Message ids in all IHAVEs of one peer between heartbeats, at most.</summary>
    public int MaxIHaveLength { get; init; } = 5000;

    /// <summary>IHAVEs of one peer between heartbeats, at most.</summary>
    public int MaxIHaveMessages { get; init; } = 10;

    /// <summary>Maximum number of times that one peer gets the same message by IWANT.</summary>
    public int GossipRetransmission { get; init; } = 3;

    /// <summary>Time for which a pruned peer must not graft again.</summary>
    public TimeSpan PruneBackoff { get; init; } = TimeSpan.FromMinutes(1);

    /// <summary>The same after we left a topic.</summary>
    public TimeSpan UnsubscribeBackoff { get; init; } = TimeSpan.FromSeconds(10);

    /// <summary>Peers exchanged in a PRUNE, at most.</summary>
    public int PrunePeers { get; init; } = 16;

    /// <summary>Whether PRUNEs name other peers. Those that other peers name are dialled in any case.</summary>
    public bool PeerExchange { get; init; } = true;

    /// <summary>Time for which the peers of a topic without subscription are kept after the last message.</summary>
    public TimeSpan FanoutTtl { get; init; } = TimeSpan.FromMinutes(1);

    /// <summary>Send own messages to all peers of the topic instead of the mesh.</summary>
    public bool FloodPublish { get; init; }

    /// <summary>
    /// Up to this many subscribers, own messages are sent to all of them together with a list of these recipients, and receivers with this
    /// option relay them to one listed peer instead of their whole mesh. Other implementations skip the list. 0 turns this off.
    /// </summary>
    public int MaxDirectPeers { get; init; }

    /// <summary>
    /// Topics whose direct messages may be a heartbeat late if a link has failed unnoticed. Receivers only offer them to that listed peer,
    /// instead of relaying them.
    /// </summary>
    public IReadOnlyCollection<string> PatientTopics { get; init; } = [];

    /// <summary>Whether <see cref="PubsubProtocols.Patched"/> is offered and preferred.</summary>
    public bool PatchesFrames { get; init; }

    /// <summary>Minimum size in bytes of messages for which IDONTWANT is sent.</summary>
    public int IDontWantThreshold { get; init; } = 1024;

    /// <summary>Heartbeats for which an IDONTWANT holds.</summary>
    public int IDontWantTtl { get; init; } = 3;

    /// <summary>IDONTWANT ids of one peer between heartbeats, at most.</summary>
    public int MaxIDontWantIds { get; init; } = 1000;

    /// <summary>Time for which message ids are kept to detect duplicates.</summary>
    public TimeSpan SeenTtl { get; init; } = TimeSpan.FromMinutes(2);

    /// <summary>Message ids remembered at most; the oldest go first.</summary>
    public int SeenLimit { get; init; } = 1_000_000;

    /// <summary>Bytes of one RPC at most; a longer one ends the stream.</summary>
    public int MaxRpcSize { get; init; } = 1 << 20;

    /// <summary>RPCs waiting for one peer at most; further messages and offers are dropped (others repeat them).</summary>
    public int OutboundQueue { get; init; } = 128;

    /// <summary>Topics of one peer that are remembered, at most.</summary>
    public int MaxTopicsPerPeer { get; init; } = 4096;

    /// <summary>Computes the id of a message.</summary>
    public Func<PubsubMessage, MessageId> MessageIdOf { get; init; } = MessageId.Standard;
}
