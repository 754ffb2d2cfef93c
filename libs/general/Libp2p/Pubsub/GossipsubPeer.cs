namespace Libp2p.Pubsub;

/// <summary>State of one connected peer.</summary>
internal sealed class GossipsubPeer(PeerId id, PubsubFeatures features, bool outbound)
{
    public PeerId Id => id;

    public PubsubFeatures Features => features;

    /// <summary>We dialled it.</summary>
    public bool Outbound => outbound;

    public HashSet<string> Topics { get; } = [];

    /// <summary>Messages for which the peer sent IDONTWANT, with the remaining heartbeats.</summary>
    public Dictionary<MessageId, int> DontWantMessages { get; } = [];

    /// <summary>The number of heartbeats since the stream to the peer was opened.</summary>
    public long Heartbeats { get; set; }

    // Counters between heartbeats, against floods of control messages.
    public int IHaves { get; set; }

    public int AskedFor { get; set; }

    public int IDontWants { get; set; }
}

/// <summary>Features of a pubsub protocol version.</summary>
[Flags]
public enum PubsubFeatures
{
    /// <summary>floodsub: every message, no control.</summary>
    None = 0,

    /// <summary>Mesh and gossip: meshsub 1.0.0.</summary>
    Mesh = 1,

    /// <summary>Back-off and peers in PRUNE: meshsub 1.1.0.</summary>
    PruneDetails = 2,

    /// <summary>IDONTWANT: meshsub 1.2.0.</summary>
    IDontWant = 4,
}

/// <summary>The protocol names of pubsub, best first.</summary>
public static class PubsubProtocols
{
    /// <summary>floodsub.</summary>
    public const string Floodsub = "/floodsub/1.0.0";

    /// <summary>meshsub 1.2.0, with each frame passed through a <see cref="FramePatcher"/>. Other implementations lack it.</summary>
    public const string Patched = "/cluster-micro/meshsub/1.0.0";

    /// <summary>The standard ones that are spoken, best first.</summary>
    public static IReadOnlyList<string> All { get; } = ["/meshsub/1.3.0", "/meshsub/1.2.0", "/meshsub/1.1.0", "/meshsub/1.0.0", Floodsub];

    /// <summary>Returns the features of a protocol version.</summary>
    public static PubsubFeatures FeaturesOf(string protocol) => protocol switch
    {
        Patched or "/meshsub/1.3.0" or "/meshsub/1.2.0" => PubsubFeatures.Mesh | PubsubFeatures.PruneDetails | PubsubFeatures.IDontWant,
        "/meshsub/1.1.0" => PubsubFeatures.Mesh | PubsubFeatures.PruneDetails,
        "/meshsub/1.0.0" => PubsubFeatures.Mesh,
        _ => PubsubFeatures.None,
    };
}
