namespace Cluster.Model;

/// <summary>The pins in which large files arrive before a change of a folder links them.</summary>
public static class FolderUploads
{
    /// <summary>Their name, by which a purge of the folder finds them after their unpin.</summary>
    public const string PinName = "files for a folder";

    /// <summary>The key in the metadata of such a pin for the bytes that it has brought beyond its base.</summary>
    public const string AddedBytesKey = "added-bytes";
}
