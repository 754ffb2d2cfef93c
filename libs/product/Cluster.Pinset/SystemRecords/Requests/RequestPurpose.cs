namespace Cluster.Pinset.SystemRecords;

/// <summary>The reason for which a request keeps its content. <see cref="RequestRules"/> says what follows from it.</summary>
public enum RequestPurpose
{
    /// <summary>A pin that its sender can see.</summary>
    Pin,

    /// <summary>A shard that is kept for the root of its file.</summary>
    Shard,

    /// <summary>A version of a site.</summary>
    SiteVersion,

    /// <summary>A pin that is kept until its successor has its copies.</summary>
    Replaced,

    /// <summary>A piece of an <see cref="UnfinishedUpload"/>.</summary>
    UploadPiece,

    /// <summary>The base of an <see cref="UnfinishedUpload"/>.</summary>
    UploadBase,
}
