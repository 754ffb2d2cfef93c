using System.Runtime.ExceptionServices;
using System.Runtime.InteropServices;
using Ipld;

namespace Cluster.Hosting.Stores;

/// <summary>
/// The directory <c>.trash</c> among the blocks of the peer's own Kubo, in which a garbage collection keeps files until it is sure that
/// nothing needs them. Kubo skips a directory whose name begins with a dot. Errors are <see cref="IOException"/> and
/// <see cref="UnauthorizedAccessException"/>. Thread-safe.
/// </summary>
/// <remarks>
/// No rename is synced. After a power cut each file is in at least one of its two places, and
/// <see cref="RestoreAll"/> runs before Kubo starts.
/// </remarks>
public sealed partial class BlockTrash(BlockFolder folder)
{
    private const int MinSyncedBytes = 1 << 20;
    private const int MaxUnsyncedBytes = 64 << 20;
    private const int NoSuchFile = 2;
    private const int FileExists = 17;
    private const int InvalidArgument = 22;

    private readonly string _root = folder.TrashRoot;

    /// <summary>The count of the deleted bytes. Writers in this process must use the same one.</summary>
    public BlockUsage Usage { get; } = new(folder);

    /// <summary>Creates the directory if it is missing.</summary>
    public void Create() => Directory.CreateDirectory(_root);

    /// <summary>Moves the file of a block into the trash. Returns false if there is no such file.</summary>
    public bool TryMove(Multihash hash) => Rename(folder.GetPath(hash), GetPath(hash)) switch
    {
        0 => true,
        NoSuchFile => false,
        var error => throw new IOException($"cannot move {folder.GetPath(hash)} to {_root}: {Marshal.GetPInvokeErrorMessage(error)}"),
    };

    /// <summary>Moves a file back if it is in the trash. If Kubo has written the block again meanwhile, the new file stays.</summary>
    public void Restore(Multihash hash)
    {
        var error = Rename(GetPath(hash), folder.GetPath(hash));
        if (error == FileExists)
            Delete([hash]);
        else if (error != 0 && File.Exists(GetPath(hash)))
            throw new IOException($"cannot move {GetPath(hash)} back: {Marshal.GetPInvokeErrorMessage(error)}");
    }

    /// <summary>Moves back all that an interrupted collection has left. A file that cannot return holds up no other one.</summary>
    public void RestoreAll()
    {
        Exception? failure = null;
        foreach (var path in Directory.Exists(_root) ? Directory.GetFiles(_root) : [])
        {
            try
            {
                if (BlockFolder.TryParseFileName(Path.GetFileName(path), out var hash))
                    Restore(hash);
            }
            catch (Exception error) when (error is IOException or UnauthorizedAccessException)
            {
                failure ??= error;
            }
        }

        if (failure is not null)
            ExceptionDispatchInfo.Throw(failure);
    }

    /// <summary>Deletes files from the trash, and returns those that were there.</summary>
    public List<Multihash> Delete(IEnumerable<Multihash> hashes)
    {
        var deleted = new List<Multihash>();
        var unsynced = 0L;
        foreach (var hash in hashes)
        {
            if (new FileInfo(GetPath(hash)) is not { Exists: true, Length: var length } file)
                continue;
            file.Delete();
            deleted.Add(hash);

            // Each file is counted at once, because nothing could tell its size after a crash.
            unsynced += length;
            Usage.Add(-length, syncs: unsynced >= MaxUnsyncedBytes);
            unsynced = unsynced >= MaxUnsyncedBytes ? 0 : unsynced;
        }

        if (unsynced >= MinSyncedBytes)
            Usage.Add(0, syncs: true);
        return deleted;
    }

    /// <summary>Renames a file unless the new name exists, and returns the error number. <c>File.Move</c> may copy instead.</summary>
    private static int Rename(string from, string to)
    {
        const int WorkingDirectory = -100;
        const uint NoReplace = 1;
        try
        {
            var error = RenameAt(WorkingDirectory, from, WorkingDirectory, to, NoReplace) == 0 ? 0 : Marshal.GetLastPInvokeError();
            return error == InvalidArgument ? RenameByLink(from, to) : error;
        }
        catch (EntryPointNotFoundException error)
        {
            throw new IOException("the C library of this system lacks renameat2", error);
        }
    }

    /// <summary>Does the same where a rename takes no flags, as on NFS and on ZFS before 2.2. A crash can leave both names.</summary>
    private static int RenameByLink(string from, string to)
    {
        if (Link(from, to) != 0)
            return Marshal.GetLastPInvokeError();
        File.Delete(from);
        return 0;
    }

    [LibraryImport("libc", EntryPoint = "link", StringMarshalling = StringMarshalling.Utf8, SetLastError = true)]
    [DefaultDllImportSearchPaths(DllImportSearchPath.SafeDirectories)]
    private static partial int Link(string from, string to);

    [LibraryImport("libc", EntryPoint = "renameat2", StringMarshalling = StringMarshalling.Utf8, SetLastError = true)]
    [DefaultDllImportSearchPaths(DllImportSearchPath.SafeDirectories)]
    private static partial int RenameAt(int fromFolder, string from, int toFolder, string to, uint flags);

    private string GetPath(Multihash hash) => Path.Join(_root, BlockFolder.GetFileName(hash));
}
