using System.Text;
using Cluster.Model.PinningService;

namespace Cluster.Fuzzing.ModelTargets;

/// <summary>The ancestors in a request: what is accepted is within the limits, and reads back as it was written.</summary>
public static class LineageTarget
{
    /// <summary>The target.</summary>
    public static void Fuzz(ReadOnlySpan<byte> input)
    {
        if (Lineage.Parse(Encoding.UTF8.GetString(input)) is not { } lineage)
            return;
        Check.That(lineage.Ancestors.Count is > 0 and <= Lineage.MaxAncestors, "a lineage has no ancestor, or too many");
        Check.That(lineage.Ancestors.All(static ancestor => ancestor.AddedBytes >= 0), "an ancestor would lower a charge below zero");
        Check.That(Lineage.Parse(lineage.ToString()) == lineage, "a lineage reads back as another");
    }
}
