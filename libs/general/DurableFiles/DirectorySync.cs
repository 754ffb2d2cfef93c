using System.Runtime.InteropServices;

namespace DurableFiles;

/// <summary>Syncs a directory. Until then, a power cut can undo the creation, the renaming or the deletion of a file in it.</summary>
public static partial class DirectorySync
{
    private static readonly bool CanSyncFolders =
        !OperatingSystem.IsWindows() && NativeLibrary.TryLoad("libc", typeof(DirectorySync).Assembly, null, out _);

    /// <summary>Makes the names in a folder durable. .NET cannot open a folder, and Windows keeps a journal of names by itself.</summary>
    public static void Flush(string folder) => Flush(folder, Sync);

    /// <summary>Makes everything on the file system of a folder durable, after a program that does not sync what it writes.</summary>
    public static void FlushFileSystem(string folder) => Flush(folder, SyncFileSystem);

    /// <summary>Renames a directory, and returns when the new name is durable.</summary>
    public static void Move(string from, string to)
    {
        Directory.Move(from, to);
        Flush(Path.GetFullPath(Path.Combine(to, "..")));
    }

    private static void Flush(string folder, Func<int, int> sync)
    {
        const int ReadOnly = 0;
        const int InputOutputError = 5;
        const int PermissionDenied = 13;
        if (!CanSyncFolders)
            return;
        var descriptor = Open(folder, ReadOnly);

        // A user may be allowed to enter a folder but not to list it, and then has no way to sync it.
        if (descriptor < 0 && Marshal.GetLastPInvokeError() == PermissionDenied)
            return;
        if (descriptor < 0)
            throw new IOException($"cannot open {folder}: {Marshal.GetLastPInvokeErrorMessage()}");

        // Some network file systems reject the call for folders. Only an error of the device means that something may be lost.
        var error = sync(descriptor) == 0 ? 0 : Marshal.GetLastPInvokeError();
        _ = Close(descriptor);
        if (error == InputOutputError)
            throw new IOException($"cannot sync {folder}: {Marshal.GetPInvokeErrorMessage(error)}");
    }

    [LibraryImport("libc", EntryPoint = "open", StringMarshalling = StringMarshalling.Utf8, SetLastError = true)]
    private static partial int Open(string path, int flags);

    [LibraryImport("libc", EntryPoint = "fsync", SetLastError = true)]
    private static partial int Sync(int descriptor);

    [LibraryImport("libc", EntryPoint = "syncfs", SetLastError = true)]
    private static partial int SyncFileSystem(int descriptor);

    [LibraryImport("libc", EntryPoint = "close")]
    private static partial int Close(int descriptor);
}
