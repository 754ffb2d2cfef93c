namespace DurableFiles;

/// <summary>The entries that file systems, NAS devices, desktops and Kubernetes put into a volume that is otherwise empty.</summary>
public static class VolumeEntries
{
    /// <summary>Returns whether a file or folder of this name belongs to the system that keeps the volume.</summary>
    public static bool IsOfSystem(string name) =>
        name is "lost+found" or "aquota.user" or "aquota.group" or ".zfs" or ".snapshot" or ".snapshots" or ".directory"
            or "System Volume Information" or "$RECYCLE.BIN" or "Thumbs.db" or "desktop.ini"
            or ".DS_Store" or ".fseventsd" or ".Spotlight-V100" or ".TemporaryItems" or ".AppleDouble" or ['.', '_' or '@', ..]
            or "@eaDir" or "@tmp" or "#recycle" or "#snapshot" or "@Recycle" or "@Recently-Snapshot" or ".recycle" or ".streams"
            or ".bzEmpty" or ".emptyFolderPlaceholder" or ".keep" or ".gitkeep" or ".stfolder" or ".stignore" or ".dropbox"
            or "~snapshot" or ".snap" or ".trashcan" or ".etc" or ".metadata_never_index" or ['.', '.', _, ..]
        || name.StartsWith(".Trash", StringComparison.Ordinal) || name.StartsWith(".nfs", StringComparison.Ordinal)
        || name.EndsWith("_$folder$", StringComparison.Ordinal);

    /// <summary>Lists the paths of all other entries of a directory; none if the directory is missing.</summary>
    public static IEnumerable<string> ListData(string folder) => Directory.Exists(folder)
        ? Directory.EnumerateFileSystemEntries(folder).Where(static entry => !IsOfSystem(Path.GetFileName(entry)))
        : [];
}
