namespace Cluster.Pinset.SystemRecords;

/// <summary>The reason for which a request keeps its content. <see cref="RequestRules"/> says what follows from it.</summary>
/// <remarks>The type is closed, so a new purpose does not compile until every rule handles it.</remarks>
public closed record RequestPurpose
{
    /// <summary>A pin that its sender can see.</summary>
    public sealed record Pin : RequestPurpose;

    /// <summary>A shard that is kept for the root of its file.</summary>
    public sealed record Shard : RequestPurpose;

    /// <summary>A version of a site.</summary>
    public sealed record SiteVersion : RequestPurpose;

    /// <summary>A pin that is kept until its successor has its copies.</summary>
    public sealed record Replaced : RequestPurpose;

    /// <summary>A piece of an <see cref="UnfinishedUpload"/>.</summary>
    public sealed record UploadPiece(UploadKey Upload) : RequestPurpose;

    /// <summary>The base of an <see cref="UnfinishedUpload"/>.</summary>
    public sealed record UploadBase(UploadKey Upload) : RequestPurpose;
}
