using Libp2p;

namespace Cluster.Model;

/// <summary>A value that a peer publishes about itself, with an expiry.</summary>
public sealed record Metric
{
    /// <summary>Maximum length of the name and of the value.</summary>
    public const int MaxTextLength = 64 * 1024;

    /// <summary>Examples: <c>ping</c>, <c>freespace</c>, <c>tag:group</c>.</summary>
    public string Name { get; init; } = string.Empty;

    public PeerId Peer { get; init; }

    public string Value { get; init; } = string.Empty;

    /// <summary>Unix nanoseconds; 0 means expired.</summary>
    public long Expire { get; init; }

    public bool Valid { get; init; }

    /// <summary>Allocations prefer peers with higher weights.</summary>
    public long Weight { get; init; }

    /// <summary>Whether allocations are spread evenly over the values of the metric.</summary>
    public bool Partitionable { get; init; }

    /// <summary>Unix nanoseconds, set by the peer that receives the metric.</summary>
    public long ReceivedAt { get; init; }

    public bool IsExpired(GoTime now) => now.UnixNanoseconds > Expire;

    /// <summary>Whether the metric must be ignored because it is invalid or has expired.</summary>
    public bool IsDiscarded(GoTime now) => !Valid || IsExpired(now);

    /// <summary>
    /// Returns why the metric must be rejected, or null. Metrics come from other peers and from tools; every service that accepts them
    /// applies this rule.
    /// </summary>
    public string? Validate()
    {
        if (!Peer.IsDefined)
            return "the metric has no peer ID";
        return Name.Length > MaxTextLength || Value.Length > MaxTextLength
            ? $"the name or value of the metric is longer than {MaxTextLength} characters"
            : null;
    }
}
