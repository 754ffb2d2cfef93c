namespace Cluster.EndToEnd.Tests.Modest;

/// <summary>The link between a machine and all others.</summary>
/// <param name="BitsPerSecond">The rate in each direction, which all connections of the machine share.</param>
/// <param name="RoundTrip">The time that the link adds to a round trip.</param>
public sealed record LinkLimits(long BitsPerSecond, TimeSpan RoundTrip)
{
    /// <summary>The traffic that may wait for the link of a machine in a network namespace. What arrives beyond it is dropped.</summary>
    public TimeSpan Queue { get; init; } = TimeSpan.FromMilliseconds(100);

    /// <summary>Whether a <see cref="HomeRouter"/> hides such a machine.</summary>
    public bool HasRouter { get; init; }
}

/// <summary>The ways in which a machine is modest. They apply to a peer and its IPFS daemon together, and null means no limit.</summary>
public sealed record MachineLimits(LinkLimits? Link = null, long? MemoryBytes = null, int? WritesPerSecond = null)
{
    /// <summary>The three machines on which the product must work: a small one, one at home, and one with a hard disk.</summary>
    public static MachineLimits[] StandardProfile => CreateProfile(20_000_000);

    /// <summary>The standard profile with the machine at home behind 2 Mbit/s, and a router that queues three seconds of that.</summary>
    public static MachineLimits[] RouterProfile =>
    [
        .. CreateProfile(2_000_000).Select(static machine =>
            machine.Link is { } link ? machine with { Link = link with { Queue = TimeSpan.FromSeconds(3), HasRouter = true } } : machine),
    ];

    /// <summary>Returns the standard profile with another rate for the machine at home.</summary>
    public static MachineLimits[] CreateProfile(long bitsPerSecond) =>
        [new(MemoryBytes: 1 << 30), new(Link: new(bitsPerSecond, TimeSpan.FromMilliseconds(40))), new(WritesPerSecond: 100)];
}
