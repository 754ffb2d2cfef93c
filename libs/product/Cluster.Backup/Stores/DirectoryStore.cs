using System.IO.Enumeration;
using System.Runtime.InteropServices;

namespace Cluster.Backup;

/// <summary>Keeps backups in a directory. A file is written under a temporary name, synced and then renamed.</summary>
public sealed partial class DirectoryStore(string path) : IBackupStore
{
    private static readonly bool CanSyncFolders =
        !OperatingSystem.IsWindows() && NativeLibrary.TryLoad("libc", typeof(DirectoryStore).Assembly, null, out _);

    private readonly string _root = Path.TrimEndingDirectorySeparator(Path.GetFullPath(path));

    public string Location => _root;

    public bool IsRemote => false;

    public IAsyncEnumerable<StoredFile> ListAsync(string folder, CancellationToken cancellationToken)
    {
        if (File.Exists(_root))
            throw new IOException($"{_root} is a file. Give a directory");
        var start = Path.Combine(_root, folder);
        try
        {
            // The root of a disk has folders such as lost+found that only the system may read. Our own folders must be readable.
            var options = new EnumerationOptions { RecurseSubdirectories = true, AttributesToSkip = 0, IgnoreInaccessible = folder == "" };
            var files = new FileSystemEnumerable<StoredFile>(start, Describe, options)
            {
                ShouldIncludePredicate = static (ref entry) => !entry.IsDirectory,
            };
            return files.ToAsyncEnumerable();
        }
        catch (DirectoryNotFoundException)
        {
            return AsyncEnumerable.Empty<StoredFile>();
        }
    }

    public Task<int> ReadAsync(string name, long offset, Memory<byte> buffer, CancellationToken cancellationToken)
    {
        cancellationToken.ThrowIfCancellationRequested();
        try
        {
            using var file = File.OpenHandle(Path.Combine(_root, name), share: FileShare.ReadWrite | FileShare.Delete);
            return Task.FromResult(LocalFiles.Read(file, buffer.Span, offset));
        }
        catch (DirectoryNotFoundException error)
        {
            throw new FileNotFoundException(error.Message, error);
        }
    }

    public Task WriteAsync(string name, ReadOnlyMemory<byte> content, CancellationToken cancellationToken)
    {
        var (target, temporary) = (Path.Combine(_root, name), Path.Combine(_root, FileNames.NewTemporary()));
        CreateFolder(Path.GetDirectoryName(temporary)!);
        CreateFolder(Path.GetDirectoryName(target)!);
        try
        {
            using (var file = LocalFiles.CreatePrivate(temporary))
            {
                file.Write(content.Span);
                file.Flush(flushToDisk: true);
            }

            cancellationToken.ThrowIfCancellationRequested();
            File.Move(temporary, target, overwrite: true);
        }
        finally
        {
            File.Delete(temporary);
        }

        SyncFolder(Path.GetDirectoryName(target)!);
        return Task.CompletedTask;
    }

    public Task DeleteAsync(string name, CancellationToken cancellationToken)
    {
        cancellationToken.ThrowIfCancellationRequested();
        var target = Path.Combine(_root, name);
        if (File.Exists(target))
        {
            File.Delete(target);

            // A manifest that came back after a power cut would name content that prune has deleted since.
            if (FileNames.Classify(name) == FileKind.Manifest)
                SyncFolder(Path.GetDirectoryName(target)!);
        }

        return Task.CompletedTask;
    }

    public void Dispose()
    {
    }

    private static void CreateFolder(string folder)
    {
        if (Directory.Exists(folder) || Path.GetDirectoryName(folder) is not { } parent)
            return;
        CreateFolder(parent);
        LocalFiles.CreatePrivateFolder(folder);
        SyncFolder(parent);
    }

    /// <summary>Makes the names in a folder durable. .NET cannot open a folder, and Windows keeps a journal of names by itself.</summary>
    private static void SyncFolder(string folder)
    {
        const int ReadOnly = 0;
        const int InputOutputError = 5;
        if (!CanSyncFolders)
            return;
        var descriptor = Open(folder, ReadOnly);
        if (descriptor < 0)
            throw new IOException($"cannot open {folder}: {Marshal.GetLastPInvokeErrorMessage()}");

        // Some network file systems reject the call for folders. Only an error of the device means that something may be lost.
        var error = Sync(descriptor) == 0 ? 0 : Marshal.GetLastPInvokeError();
        _ = Close(descriptor);
        if (error == InputOutputError)
            throw new IOException($"cannot sync {folder}: {Marshal.GetPInvokeErrorMessage(error)}");
    }

    [LibraryImport("libc", EntryPoint = "open", StringMarshalling = StringMarshalling.Utf8, SetLastError = true)]
    private static partial int Open(string path, int flags);

    [LibraryImport("libc", EntryPoint = "fsync", SetLastError = true)]
    private static partial int Sync(int descriptor);

    [LibraryImport("libc", EntryPoint = "close")]
    private static partial int Close(int descriptor);

    private StoredFile Describe(ref FileSystemEntry entry) => new(
        Path.GetRelativePath(_root, entry.ToFullPath()).Replace(Path.DirectorySeparatorChar, '/'), entry.Length, entry.LastWriteTimeUtc);
}
