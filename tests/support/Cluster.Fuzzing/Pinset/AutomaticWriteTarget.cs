using Cluster.Pinset.CrdtStore;
using Cluster.Pinset.Records;

namespace Cluster.Fuzzing.PinStateTargets;

/// <summary>The forms of an automatic write in both modes: accepted ones are written again in a stable form.</summary>
public static class AutomaticWriteTarget
{
    /// <summary>The target.</summary>
    public static void Fuzz(ReadOnlySpan<byte> input)
    {
        if (BasedOnCodec.Read(input) is { } node)
            Check.That(input.SequenceEqual(BasedOnCodec.Write(input, node)), "a value with a base is not stable");
        byte[] written;
        try
        {
            written = AllocationChange.Parse(input).ToBytes();
        }
        catch (FormatException)
        {
            return;
        }

        Check.That(AllocationChange.Parse(written).ToBytes().AsSpan().SequenceEqual(written), "a change of allocations is not stable");
    }
}
