using Cluster.Contracts.Api.V1;
using ReplicationFactors = Cluster.Model.ReplicationFactors;

namespace Cluster.Consensus.Pins;

/// <summary>Turns a request with <c>merge</c> into a plain one, by filling in the options that the existing pin has.</summary>
internal static class PinMerger
{
    /// <summary>Returns the options of a pin, changed where the request names something.</summary>
    public static PinOptions Merge(Pin existing, PinOptions given, PinMerge merge)
    {
        var factors = new ReplicationFactors(given.MinCopies, given.MaxCopies).CompleteWith(new(existing.MinCopies, existing.MaxCopies));
        var merged = new PinOptions
        {
            Name = given.Name.Length > 0 ? given.Name : existing.Name,
            Metadata = { existing.Metadata },
            MinCopies = factors.Minimum,
            MaxCopies = factors.Maximum,
            ExpireTime = given.ExpireTime ?? (merge.ReplaceExpiry ? null : existing.ExpireTime),
            PreferredPeers = { given.PreferredPeers },
            Origins = { existing.Origins.Union(given.Origins) },
            Direct = given.Direct || (!merge.ReplaceMode && existing is { Type: PinType.Data, MaxDepth: 0 }),
        };
        foreach (var (key, value) in given.Metadata)
            merged.Metadata[key] = value;
        return merged;
    }
}
