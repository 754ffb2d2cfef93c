using Cluster.Fuzzing;
using Cluster.Fuzzing.PinStateTargets;
using Cluster.Model;
using Cluster.Pinset.SystemRecords;

namespace Cluster.Pinset.Tests;

public sealed class FolderRecordFuzzTests
{
    [Fact]
    public void Any_record_of_a_folder_is_read_or_ignored()
    {
        var limits = new FolderLimits(new("anna", "docs"), 20, TimeSpan.FromDays(7));
        var version = new FolderVersion(limits.Folder, FolderRecordCodec.CreateId("2"), StoreFixture.Cid(1), FolderVersionKind.Change)
        {
            Created = DateTimeOffset.UnixEpoch.AddYears(50),
            Parents = [FolderRecordCodec.CreateId("1")],
            IsKept = true,
        };
        var now = GoTime.FromUnix(1);
        Pin[] records = [limits.ToPin(now), (limits with { Calendar = new(7, 4, 12) }).ToPin(now), version.ToPin()];

        FuzzRunner.Run(FolderRecordTarget.Fuzz, [.. records.Select(static record => PinProtobuf.ToBytes(record))], 5_000, seed: 1);
    }
}
