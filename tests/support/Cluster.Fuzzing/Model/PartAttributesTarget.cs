using System.Text;
using Cluster.Model;

namespace Cluster.Fuzzing.ModelTargets;

/// <summary>The mode and the time of an uploaded part: what is accepted is valid UnixFS, and reads back as it was written.</summary>
public static class PartAttributesTarget
{
    /// <summary>The target.</summary>
    public static void Fuzz(ReadOnlySpan<byte> input)
    {
        if (!PartAttributes.TryParse(Encoding.UTF8.GetString(input), out var attributes))
            return;
        Check.That(attributes.Mode is null or <= 0xfff, "a mode has more than the permissions");
        Check.That(attributes.Mtime?.Nanoseconds is null or (> 0 and < 1_000_000_000), "a fraction is out of range");
        Check.That(PartAttributes.TryParse(PartAttributes.ToFieldName(attributes), out var again), "written attributes are refused");
        Check.That(again == attributes, "attributes read back as others");
    }
}
