namespace Cluster.Backup;

/// <summary>
/// The store of a prune, which is normally just locked. A bucket over its quota refuses even the lock, but it refuses those of other
/// writers too. Files are then deleted one at a time, each right after another refusal, until there is room for the lock.
/// </summary>
internal sealed class PruningStore(BackupContext context) : IBackupStore, IAsyncDisposable
{
    private readonly IBackupStore _store = context.Store;
    private readonly SemaphoreSlim _locking = new(1);
    private LockedStore? _locked;
    private byte[]? _buffer;

    /// <summary>The manifests and index files from which the prune has made its plan; null once it has the lock.</summary>
    private HashSet<string>? _expected;

    public string Location => _store.Location;

    public bool IsRemote => _store.IsRemote;

    public bool IsEncrypted => _store.IsEncrypted;

    /// <summary>Takes the lock if there is room for it. The prune calls this before it reads anything.</summary>
    public async Task BeginAsync(CancellationToken cancellationToken)
    {
        if (await TryLockAsync(cancellationToken) is null)
            _expected = await ListStateAsync(cancellationToken);
    }

    /// <summary>Fails if another writer may have been at work since the start.</summary>
    public Task ConfirmAsync(CancellationToken cancellationToken) =>
        _locked?.ConfirmAsync(cancellationToken) ?? CheckAloneAsync(cancellationToken);

    public async Task DeleteAsync(string name, CancellationToken cancellationToken)
    {
        if (await TryLockAsync(cancellationToken) is { } locked)
        {
            await locked.DeleteAsync(name, cancellationToken);
            return;
        }

        // A slow deletion can outlast a whole backup that starts after the check and relies on the file, so it has to be reversible.
        var copy = FileNames.Classify(name) is FileKind.Pack or FileKind.List ? await CopyAsync(name, cancellationToken) : null;
        await CheckAloneAsync(cancellationToken);
        try
        {
            await _store.DeleteAsync(name, cancellationToken);
            _expected!.Remove(name);
            await CheckAloneAsync(cancellationToken);
        }
        catch when (copy is not null)
        {
            await PutBackAsync(copy);
            throw;
        }
    }

    public async Task WriteAsync(string name, ReadOnlyMemory<byte> content, CancellationToken cancellationToken) =>
        await (await LockAsync(cancellationToken)).WriteAsync(name, content, cancellationToken);

    public async Task<string> WriteHashedAsync(
        Func<string, string> getName, ReadOnlyMemory<byte> content, CancellationToken cancellationToken) =>
        await (await LockAsync(cancellationToken)).WriteHashedAsync(getName, content, cancellationToken);

    public IAsyncEnumerable<StoredFile> ListAsync(string folder, CancellationToken cancellationToken) =>
        _store.ListAsync(folder, cancellationToken);

    public Task<int> ReadAsync(string name, long offset, Memory<byte> buffer, CancellationToken cancellationToken) =>
        _store.ReadAsync(name, offset, buffer, cancellationToken);

    public Task<(int Length, string? Hash)> ReadHashedAsync(string name, Memory<byte> buffer, CancellationToken cancellationToken) =>
        _store.ReadHashedAsync(name, buffer, cancellationToken);

    public Task<bool> IsArchivedAsync(string name, CancellationToken cancellationToken) => _store.IsArchivedAsync(name, cancellationToken);

    public Task<bool> KeepsDeletedFilesAsync(CancellationToken cancellationToken) => _store.KeepsDeletedFilesAsync(cancellationToken);

    public async ValueTask DisposeAsync()
    {
        if (_locked is not null)
            await _locked.DisposeAsync();
        Dispose();
    }

    public void Dispose() => _locking.Dispose();

    /// <summary>Reads a file as it is stored, since encrypting it again would change its hash. The next copy reuses the buffer.</summary>
    private async Task<FileCopy?> CopyAsync(string name, CancellationToken cancellationToken)
    {
        var (store, storedName) = _store is EncryptedStore encrypted ? encrypted.Locate(name) : (_store, name);
        _buffer ??= new byte[AgeFile.GetEncryptedSize(PackFormat.MaxSize)];
        try
        {
            return new(store, storedName, _buffer.AsMemory(0, await store.ReadAsync(storedName, 0, _buffer, cancellationToken)));
        }
        catch (ArchivedFileException)
        {
            context.Warn($"{name} is archived, so its deletion cannot be undone. If a backup runs meanwhile, run \"backup verify\"");
            return null;
        }
    }

    private async Task PutBackAsync(FileCopy copy)
    {
        // This also runs after the user has cancelled the command.
        using var limited = new CancellationTokenSource(LockedStore.RenewalInterval, context.Clock);
        try
        {
            await copy.Store.WriteAsync(copy.Name, copy.Bytes, limited.Token);
        }
        catch (Exception error) when (error is IOException or UnauthorizedAccessException or OperationCanceledException)
        {
            context.Warn($"{copy.Name} could not be put back ({error.Message}). If a backup has run meanwhile, run \"backup verify\"");
        }
    }

    private async Task<LockedStore?> TryLockAsync(CancellationToken cancellationToken)
    {
        try
        {
            return await LockAsync(cancellationToken);
        }
        catch (StoreFullException)
        {
            return null;
        }
    }

    private async Task<LockedStore> LockAsync(CancellationToken cancellationToken)
    {
        await _locking.WaitAsync(cancellationToken);
        try
        {
            _locked ??= await LockedStore.AcquireAsync(context, cancellationToken);
            await CheckUnchangedAsync(cancellationToken);
            _expected = null;
            return _locked;
        }
        finally
        {
            _locking.Release();
        }
    }

    private async Task CheckAloneAsync(CancellationToken cancellationToken)
    {
        // A writer stores its manifest before it removes its lock, so in this order one of the two is seen.
        var locks = await _store.ListKindAsync(FileKind.Lock, cancellationToken);
        await LockedStore.ExcludeAsync(_store, locks, context.Clock.GetUtcNow(), cancellationToken);
        await CheckUnchangedAsync(cancellationToken);
    }

    private async Task CheckUnchangedAsync(CancellationToken cancellationToken)
    {
        if (_expected is { } expected && !expected.SetEquals(await ListStateAsync(cancellationToken)))
            throw new BackupException($"another command has changed {Location} while it was too full for a lock. Run the command again");
    }

    private async Task<HashSet<string>> ListStateAsync(CancellationToken cancellationToken)
    {
        var manifests = await _store.ListKindAsync(FileKind.Manifest, cancellationToken);
        return [.. manifests.Concat(await _store.ListKindAsync(FileKind.Index, cancellationToken)).Select(static file => file.Name)];
    }

    private sealed record FileCopy(IBackupStore Store, string Name, ReadOnlyMemory<byte> Bytes);
}
