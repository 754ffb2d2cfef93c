using System.IO.Enumeration;
using DurableFiles;

namespace Cluster.Backup;

/// <summary>Keeps backups in a directory. A file is written under a temporary name, synced and then renamed.</summary>
public sealed class DirectoryStore(string path) : IBackupStore
{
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
                ShouldRecursePredicate = static (ref entry) => !VolumeEntries.IsOfSystem(entry.FileName.ToString()),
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
        AtomicFile.Write(target, content.Span, new() { TemporaryPath = temporary }, cancellationToken);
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
            if (Path.GetDirectoryName(name) == FileNames.GetFolder(FileKind.Manifest))
                DirectorySync.Flush(Path.GetDirectoryName(target)!);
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
        DirectorySync.Flush(parent);
    }

    private StoredFile Describe(ref FileSystemEntry entry) => new(
        Path.GetRelativePath(_root, entry.ToFullPath()).Replace(Path.DirectorySeparatorChar, '/'), entry.Length, entry.LastWriteTimeUtc);
}
