using Cluster.Model;

namespace Cluster.Pinset.SystemRecords;

/// <summary>The record of the limits beyond which the versions of a folder are unpinned.</summary>
/// <param name="Folder">The folder.</param>
/// <param name="Versions">The number of newest versions that stay; 0 for no such limit.</param>
/// <param name="Age">The time for which a version stays after another has followed it; zero for no such limit.</param>
public sealed record FolderLimits(FolderKey Folder, int Versions = 0, TimeSpan Age = default)
{
    /// <summary>The rules by which versions stay although they are beyond the number or the age.</summary>
    public CalendarRules Calendar { get; init; }

    public bool IsSet => Versions > 0 || Age > TimeSpan.Zero || Calendar.IsSet;

    public Ipld.Cid RecordCid => FolderRecordCodec.GetLimitsCid(Folder);
}
