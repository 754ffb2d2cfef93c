using System.Collections.Concurrent;

namespace Cluster.Backup;

/// <summary>
/// A location in format 2. It presents the names, sizes and bytes that the files would have in a plain location, except that the hash in a
/// name is that of the encrypted file. The bytes of a damaged chunk read as zeros, so the blocks in other chunks survive.
/// </summary>
public sealed class EncryptedStore(IBackupStore store, params AgeKey[] keys) : IBackupStore
{
    /// <summary>It has the name of a manifest, so that an older release reads its version and refuses the location.</summary>
    internal const string Marker = "backups/00000000T000000Z-00000000.json";

    private const string Suffix = ".age";
    private const int MaxOpenFiles = 1000;
    private const int MaxKeyTrials = 5;

    private readonly ConcurrentDictionary<string, AgeFile?> _openFiles = [];
    private AgeKey _key = keys[0];
    private byte[]? _spare;

    public string Location => store.Location;

    public bool IsRemote => store.IsRemote;

    public bool IsEncrypted => true;

    /// <summary>Returns whether a location is encrypted, even if it has lost its marker.</summary>
    public static ValueTask<bool> IsEncryptedAsync(IBackupStore store, CancellationToken cancellationToken) =>
        store.ListAsync(FileNames.GetFolder(FileKind.Manifest), cancellationToken)
            .AnyAsync(static file => file.Name == Marker || GetPlainName(file.Name) is not null, cancellationToken);

    /// <summary>Returns where the encrypted bytes of a pack or a list are.</summary>
    internal (IBackupStore Store, string Name) Locate(string name) => (store, name + Suffix);

    /// <summary>Chooses the key for which the location is encrypted, and fails if there is none. A new location gets the first.</summary>
    public async Task CheckAsync(CancellationToken cancellationToken)
    {
        // Anyone who can write to a location could replace it with a plain one of their own, so a command with a key reads none.
        if (!await IsEncryptedAsync(store, cancellationToken)
            && await store.ListAsync(string.Empty, cancellationToken).AnyAsync(static file => IsSecret(file.Name), cancellationToken))
        {
            throw new BackupException(
                $"{Location} is not encrypted, and cannot become so. Give an empty location, or no --key-file and CLUSTER_BACKUP_KEY_FILE");
        }

        // A first run that was interrupted has left lists, but no manifest. One damaged file must not make the key look wrong.
        var hasFiles = false;
        foreach (var kind in new[] { FileKind.Manifest, FileKind.List })
        {
            foreach (var file in (await this.ListKindAsync(kind, cancellationToken)).AsEnumerable().Reverse().Take(MaxKeyTrials))
            {
                hasFiles = true;
                var preamble = await ReadPreambleAsync(file.Name, cancellationToken);
                if (Array.Find(keys, key => Open(key, preamble) is not null) is { } fitting)
                {
                    _key = fitting;
                    return;
                }
            }
        }

        if (hasFiles)
            throw new BackupException($"the key is wrong for {Location}. Give the key file with which its first backup was made");
    }

    public IAsyncEnumerable<StoredFile> ListAsync(string folder, CancellationToken cancellationToken) =>
        store.ListAsync(folder, cancellationToken).Where(static file => !IsSecret(file.Name)).Select(static file =>
            GetPlainName(file.Name) is { } name ? file with { Name = name, Size = AgeFile.GetPlainSize(file.Size) } : file);

    public async Task<int> ReadAsync(string name, long offset, Memory<byte> buffer, CancellationToken cancellationToken)
    {
        if (!IsSecret(name))
            return await store.ReadAsync(name, offset, buffer, cancellationToken);
        if (await OpenAsync(name, cancellationToken) is not { } file)
            return 0;
        var (start, size) = AgeFile.Locate(offset, buffer.Length);
        var bytes = TakeBuffer(size);
        var length = await store.ReadAsync(name + Suffix, start, bytes.AsMemory(0, size), cancellationToken);
        length = file.Read(offset, bytes.AsSpan(0, length), buffer.Span).Length;
        Volatile.Write(ref _spare, bytes);
        return length;
    }

    public async Task<(int Length, string? Hash)> ReadHashedAsync(string name, Memory<byte> buffer, CancellationToken cancellationToken)
    {
        // The further byte shows whether something was appended.
        var size = (int)AgeFile.GetEncryptedSize(buffer.Length) + 1;
        var bytes = TakeBuffer(size);
        size = await store.ReadAsync(name + Suffix, 0, bytes.AsMemory(0, size), cancellationToken);
        var (length, isDamaged) =
            Open(_key, bytes.AsSpan(0, size))?.Read(0, bytes.AsSpan(AgeFile.PreambleSize..size), buffer.Span) ?? (0, true);
        var hash = isDamaged ? null : FileNames.Hash(bytes.AsSpan(0, size));
        Volatile.Write(ref _spare, bytes);
        return (length, hash);
    }

    public Task WriteAsync(string name, ReadOnlyMemory<byte> content, CancellationToken cancellationToken) => IsSecret(name)
        ? throw new InvalidOperationException($"{name} must be named after its encrypted bytes")
        : store.WriteAsync(name, content, cancellationToken);

    public async Task<string> WriteHashedAsync(
        Func<string, string> getName, ReadOnlyMemory<byte> content, CancellationToken cancellationToken)
    {
        var size = (int)AgeFile.GetEncryptedSize(content.Length);
        var bytes = TakeBuffer(size);
        AgeFile.Encrypt(_key, content.Span, bytes.AsSpan(0, size));
        var hash = await store.WriteHashedAsync(each => getName(each) + Suffix, bytes.AsMemory(0, size), cancellationToken);
        Volatile.Write(ref _spare, bytes);
        return hash;
    }

    public Task DeleteAsync(string name, CancellationToken cancellationToken) =>
        store.DeleteAsync(IsSecret(name) ? name + Suffix : name, cancellationToken);

    public Task<bool> IsArchivedAsync(string name, CancellationToken cancellationToken) =>
        store.IsArchivedAsync(name + Suffix, cancellationToken);

    public Task<bool> KeepsDeletedFilesAsync(CancellationToken cancellationToken) => store.KeepsDeletedFilesAsync(cancellationToken);

    public void Dispose() => store.Dispose();

    /// <summary>Marks the location as encrypted. The caller holds the lock, so no other first backup can come in between.</summary>
    internal async Task MarkAsync(CancellationToken cancellationToken)
    {
        await CheckAsync(cancellationToken);
        if (!(await store.ListKindAsync(FileKind.Manifest, cancellationToken)).Exists(static file => file.Name == Marker))
            await store.WriteAsync(Marker, "{\"version\":2,\"encryption\":\"age\"}\n"u8.ToArray(), cancellationToken);
    }

    private static bool IsSecret(string name) =>
        FileNames.Classify(name) is FileKind.Pack or FileKind.Index or FileKind.List or FileKind.Manifest;

    private static string? GetPlainName(string name) =>
        name.EndsWith(Suffix, StringComparison.Ordinal) && IsSecret(name[..^Suffix.Length]) ? name[..^Suffix.Length] : null;

    /// <summary>Returns the last buffer if it fits. A new one has room to spare, because packs differ a little in size.</summary>
    private byte[] TakeBuffer(int size) => Interlocked.Exchange(ref _spare, null) is { } spare && spare.Length >= size
        ? spare
        : GC.AllocateUninitializedArray<byte>(size + (size / 8));

    private async Task<AgeFile?> OpenAsync(string name, CancellationToken cancellationToken)
    {
        if (_openFiles.TryGetValue(name, out var file))
            return file;
        if (_openFiles.Count >= MaxOpenFiles)
            _openFiles.Clear();
        return _openFiles[name] = Open(_key, await ReadPreambleAsync(name, cancellationToken));
    }

    private async Task<byte[]> ReadPreambleAsync(string name, CancellationToken cancellationToken)
    {
        var preamble = new byte[AgeFile.PreambleSize];
        return preamble[..await store.ReadAsync(name + Suffix, 0, preamble, cancellationToken)];
    }

    /// <summary>Returns null if the start of a file is damaged, or is for another key.</summary>
    private static AgeFile? Open(AgeKey key, ReadOnlySpan<byte> file)
    {
        try
        {
            return file.Length < AgeFile.PreambleSize ? null : AgeFile.Open(key, file[..AgeFile.PreambleSize]);
        }
        catch (InvalidDataException)
        {
            return null;
        }
    }
}
