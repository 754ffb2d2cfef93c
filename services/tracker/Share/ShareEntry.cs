using Google.Protobuf;
using Ipld;
using Retries;

namespace Cluster.Tracker.Share;

/// <summary>The settings of a volunteer.</summary>
/// <param name="Budget">The bytes that its IPFS repository may take.</param>
/// <param name="Path">The file that caches sizes and ranks.</param>
/// <param name="Peer">Its peer ID.</param>
public sealed record ShareOptions(long Budget, string Path, ByteString Peer);

/// <summary>The decision of a volunteer about one pin.</summary>
public enum ShareChoice
{
    Undecided,
    Taken,
    Skipped,

    /// <summary>The pin names the volunteer or is direct, so the tracker holds it as on any peer.</summary>
    Required,
}

/// <summary>A pin that a volunteer could hold.</summary>
/// <param name="cid">The content.</param>
/// <param name="rank">Its place in the volunteer's order. The versions of one content share a rank.</param>
public sealed class ShareEntry(Cid cid, ulong rank)
{
    /// <summary>The <see cref="Size"/> of a pin that states none, or a false one.</summary>
    public const long NoSize = -1;

    /// <summary>About ten minutes of attempts, which outlast a restart of the IPFS daemon.</summary>
    private const int MaxPassingFailures = 7;

    private static readonly Backoff RetryDelays = new(TimeSpan.FromSeconds(5), TimeSpan.FromSeconds(5 << 14));

    public Cid Cid => cid;

    public ulong Rank { get; set; } = rank;

    /// <summary>The bytes that it is estimated to take on the disk; 0 until they have been read.</summary>
    public long Size { get; set; }

    /// <summary>A hash of the name of the pin; 0 if it has none.</summary>
    public ulong Name { get; set; }

    /// <summary>The fingerprints of the largest links of its root, which are read with its size.</summary>
    public IReadOnlyList<ulong> Links { get; set; } = [];

    /// <summary>Whether the volunteer had a copy at its last review.</summary>
    public bool HasCopy { get; set; }

    /// <summary>Whether it has its rank from the <see cref="VersionMatcher"/>, so the tracker does not know its source.</summary>
    public bool IsMatched { get; set; }

    public ShareChoice Choice { get; set; }

    /// <summary>The number of failed attempts to read its size, or after that to find room for it.</summary>
    public int Failures { get; set; }

    /// <summary>The monotonic time of the next attempt.</summary>
    public TimeSpan RetryAt { get; private set; }

    /// <summary>The monotonic time until which it is not assumed to share blocks with the versions that were known beside it.</summary>
    public TimeSpan? ChargedInFullUntil { get; set; }

    /// <summary>Whether the volunteer may still pin it, so that a garbage collection must spare the blocks that are stored.</summary>
    public bool IsPending => Choice != ShareChoice.Skipped && Failures <= (Size == 0 ? MaxPassingFailures : 0);

    /// <summary>Puts the next attempt off, twice as long after each failure and for about a day at most.</summary>
    public void Postpone(TimeSpan now) => RetryAt = now + RetryDelays.After(Failures++);
}
