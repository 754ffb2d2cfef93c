using Cluster.Model;
using V1 = Cluster.Contracts.V1;

namespace Cluster.Consensus.Links;

/// <summary>One party's claim to some content.</summary>
/// <param name="Pin">The pin as that party has made it.</param>
/// <param name="Time">When it was made, in microseconds since 1970. It is compared only for equality, so clocks need not agree.</param>
internal sealed record ReadableClaim(Pin Pin, long Time)
{
    /// <summary>The <see cref="Time"/> of the first claim, if its party has repeated it since without a break.</summary>
    public long FirstTime { get; init; } = Time;

    /// <summary>The expiry in seconds since 1970.</summary>
    public long Expires => Pin.Options.HasExpiry ? Pin.Options.ExpireAt.UnixSeconds : long.MaxValue;

    /// <summary>Returns whether a link was made for this claim, or for one that it has continued.</summary>
    /// <remarks>An export and an older peer drop the first time. The series then begins again with the claim that the pin had.</remarks>
    public bool Matches(V1.LinkTerms link) => !link.HasClaimTime || link.ClaimTime == Time || link.ClaimTime == FirstTime
        || (link.HasFirstClaimTime && link.FirstClaimTime == FirstTime);
}
