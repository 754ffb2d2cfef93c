using Cluster.Consensus.Pinning;
using Cluster.Pinset;
using Cluster.Pinset.SystemRecords;
using Google.Protobuf.WellKnownTypes;
using Api = Cluster.Contracts.Api.V1;

namespace Cluster.Consensus.Folders;

/// <summary>Converts the records of folders to the messages of the public API.</summary>
internal static class FolderMapper
{
    /// <summary>Returns a version without its paths.</summary>
    public static Api.FolderVersion ToMessage(this FolderVersion version, bool isPinned)
    {
        var message = Describe(version, isPinned);
        if (version.AddedBytes is { } addedBytes)
            message.AddedBytes = addedBytes;
        return message;
    }

    private static Api.FolderVersion Describe(FolderVersion version, bool isPinned) => new()
    {
        Number = version.Number,
        Id = version.Id,
        Cid = version.Cid.ToString(),
        Parents = { version.Parents },
        Kind = (Api.FolderVersionKind)version.Kind,
        Author = version.Author,
        CreateTime = version.Created.ToTimestamp(),
        Message = version.Message,
        PushSource = version.PushSource,
        Pinned = isPinned,
        Kept = isPinned && version is { IsKept: true, IsDropped: false },
        Ended = version.IsDropped,
    };

    /// <inheritdoc cref="ToMessage(FolderVersion, bool)"/>
    public static Api.FolderVersion ToMessage(this FolderVersion version, StateSnapshot snapshot) =>
        version.ToMessage(FolderNames.FindClaim(snapshot, version) is not null);

    /// <summary>Returns a folder with its limits, or with those that it is about to get.</summary>
    public static Api.Folder ToMessage(this FolderHistory history, StateSnapshot snapshot, FolderLimits? planned = null)
    {
        var limits = planned ?? snapshot.GetLimits(history.Key);
        return new()
        {
            Name = history.Key.Name,
            Owner = history.Key.Owner,
            Heads = { history.Heads.Select(head => head.ToMessage(snapshot)) },
            VersionCount = history.Versions.Count,
            KeepVersions = limits.Versions,
            KeepAge = limits.Age > TimeSpan.Zero ? limits.Age.ToDuration() : null,
            KeepDaily = limits.Calendar.Daily,
            KeepWeekly = limits.Calendar.Weekly,
            KeepMonthly = limits.Calendar.Monthly,
        };
    }
}
