using Cluster.Model;

namespace Cluster.Consensus.Pinning;

/// <summary>Decides which name and expiry the target of a <c>pin update</c> gets. No I/O.</summary>
internal static class UpdateRule
{
    /// <summary>
    /// Returns the options of the source, with the name and the expiry that the update gives. Only an expiry that it names can shorten
    /// the life of a target that is pinned already.
    /// </summary>
    /// <param name="source">The options of the old version.</param>
    /// <param name="given">The options of the update.</param>
    /// <param name="target">The options that the same party has given the new version before; null if there are none.</param>
    public static PinOptions Inherit(PinOptions source, PinOptions given, PinOptions? target) => source with
    {
        Name = given.Name.Length > 0 ? given.Name : source.Name,
        ExpireAt = given.HasExpiry ? given.ExpireAt : target is not null && source.EndsBefore(target) ? target.ExpireAt : source.ExpireAt,
    };
}
