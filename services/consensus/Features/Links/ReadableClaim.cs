using Cluster.Model;

namespace Cluster.Consensus.Links;

/// <summary>One party's claim to some content.</summary>
/// <param name="Pin">The pin as that party has made it.</param>
/// <param name="Time">When it was made, in microseconds since 1970. It is compared only for equality, so clocks need not agree.</param>
internal sealed record ReadableClaim(Pin Pin, long Time)
{
    /// <summary>The expiry in seconds since 1970.</summary>
    public long Expires => Pin.Options.HasExpiry ? Pin.Options.ExpireAt.UnixSeconds : long.MaxValue;
}
