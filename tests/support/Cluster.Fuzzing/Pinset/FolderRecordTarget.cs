using Cluster.Model;
using Cluster.Pinset.SystemRecords;

namespace Cluster.Fuzzing.PinStateTargets;

/// <summary>The stored records of folders. An accepted one reads back the same, and its calendar rules can be applied.</summary>
public static class FolderRecordTarget
{
    /// <summary>The target.</summary>
    public static void Fuzz(ReadOnlySpan<byte> input)
    {
        if (!PinProtobuf.TryParse(input, out var pin, out _))
            return;
        if (FolderRecordCodec.ReadLimits(pin!) is { } limits)
        {
            Check.That(FolderRecordCodec.ReadLimits(limits.ToPin(GoTime.FromUnix(1))) == limits, "limits read back as others");
            var kept = limits.Calendar.Keep([DateTimeOffset.UnixEpoch], static time => time, TimeZoneInfo.Utc);
            Check.That(kept.Any() == limits.Calendar.IsSet, "calendar rules keep nothing");
        }

        if (FolderRecordCodec.ReadVersion(pin!) is { } version)
        {
            var again = FolderRecordCodec.ReadVersion(version.ToPin());
            Check.That(again?.Cid == version.Cid && again.Parents.SequenceEqual(version.Parents), "a version reads back as another");
            Check.That(again!.IsKept == version.IsKept && again.IsDropped == version.IsDropped, "a version has gained or lost a mark");
        }
    }
}
