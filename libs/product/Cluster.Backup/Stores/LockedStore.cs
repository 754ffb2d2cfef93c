using System.Diagnostics;
using System.Text.Json;

namespace Cluster.Backup;

/// <summary>
/// A store while this process is its only writer. Each writer writes a lock and then lists the others, so of two that start together at
/// least one sees the other. A writer stops long before the others take its lock for stale.
/// </summary>
internal sealed class LockedStore : IBackupStore, IAsyncDisposable
{
    public static readonly TimeSpan RenewalInterval = TimeSpan.FromMinutes(1);
    public static readonly TimeSpan StopAfter = TimeSpan.FromMinutes(5);
    public static readonly TimeSpan StaleAfter = TimeSpan.FromMinutes(10);

    private const int MaxLockSize = 4096;

    private readonly BackupContext _context;
    private readonly IBackupStore _store;
    private readonly string _name = FileNames.NewLock();
    private readonly CancellationTokenSource _expired;
    private readonly CancellationTokenSource _released = new();
    private Task _renewing = Task.CompletedTask;
    private Exception? _renewalError;
    private long _renewedTicks;

    private LockedStore(BackupContext context)
    {
        (_context, _store) = (context, context.Store);
        _expired = new CancellationTokenSource(StopAfter, context.Clock);
        _renewedTicks = context.Clock.GetUtcNow().UtcTicks;
    }

    public string Location => _store.Location;

    public bool IsRemote => _store.IsRemote;

    public bool IsEncrypted => _store.IsEncrypted;

    // Timers stand still while a machine is suspended, so the time of day counts too.
    private bool IsExpired =>
        _expired.IsCancellationRequested || _context.Clock.GetUtcNow().UtcTicks - Volatile.Read(ref _renewedTicks) >= StopAfter.Ticks;

    /// <exception cref="BackupException">Another writer is at work.</exception>
    public static async Task<LockedStore> AcquireAsync(BackupContext context, CancellationToken cancellationToken)
    {
        var locked = new LockedStore(context);
        try
        {
            await locked.RenewAsync(cancellationToken);
            await locked.ExcludeOthersAsync(cancellationToken);
            locked._renewing = locked.KeepRenewingAsync();
            foreach (var file in await locked.ListKindAsync(FileKind.Temporary, cancellationToken))
            {
                // A younger file may be a lock that is being written.
                if (context.Clock.GetUtcNow() - file.Modified >= StaleAfter)
                    await locked.DeleteAsync(file.Name, cancellationToken);
            }

            return locked;
        }
        catch
        {
            await locked.DisposeAsync();
            throw;
        }
    }

    /// <summary>Fails unless the lock has been held without a gap.</summary>
    public async Task ConfirmAsync(CancellationToken cancellationToken)
    {
        var locks = await _store.ListKindAsync(FileKind.Lock, cancellationToken);
        if (IsExpired || !locks.Exists(file => file.Name == _name))
            throw CreateLostError();
    }

    public IAsyncEnumerable<StoredFile> ListAsync(string folder, CancellationToken cancellationToken) =>
        _store.ListAsync(folder, cancellationToken);

    public Task<int> ReadAsync(string name, long offset, Memory<byte> buffer, CancellationToken cancellationToken) =>
        _store.ReadAsync(name, offset, buffer, cancellationToken);

    public Task WriteAsync(string name, ReadOnlyMemory<byte> content, CancellationToken cancellationToken) =>
        ChangeAsync(token => _store.WriteAsync(name, content, token), cancellationToken);

    public Task DeleteAsync(string name, CancellationToken cancellationToken) =>
        ChangeAsync(token => _store.DeleteAsync(name, token), cancellationToken);

    public async Task<string> WriteHashedAsync(
        Func<string, string> getName, ReadOnlyMemory<byte> content, CancellationToken cancellationToken)
    {
        var hash = string.Empty;
        await ChangeAsync(async token => hash = await _store.WriteHashedAsync(getName, content, token), cancellationToken);
        return hash;
    }

    public Task<(int Length, string? Hash)> ReadHashedAsync(string name, Memory<byte> buffer, CancellationToken cancellationToken) =>
        _store.ReadHashedAsync(name, buffer, cancellationToken);

    public Task<bool> IsArchivedAsync(string name, CancellationToken cancellationToken) => _store.IsArchivedAsync(name, cancellationToken);

    public Task<bool> KeepsDeletedFilesAsync(CancellationToken cancellationToken) => _store.KeepsDeletedFilesAsync(cancellationToken);

    public async ValueTask DisposeAsync()
    {
        await _released.CancelAsync();
        await _renewing;
        using var limited = new CancellationTokenSource(RenewalInterval, _context.Clock);
        try
        {
            await _store.DeleteAsync(_name, limited.Token);
        }
        catch (Exception error) when (error is IOException or UnauthorizedAccessException or OperationCanceledException)
        {
            _context.Warn($"the lock {_name} could not be removed, and expires in ten minutes: {error.Message}");
        }

        Dispose();
    }

    public void Dispose()
    {
        _expired.Dispose();
        _released.Dispose();
    }

    /// <summary>Returns what tells apart the sets of process IDs. Containers may share a host name, but not their processes.</summary>
    internal static string GetProcessScope()
    {
        const string BootId = "/proc/sys/kernel/random/boot_id";
        return File.Exists(BootId) ? $"{File.ReadAllText(BootId).Trim()} {new FileInfo("/proc/self/ns/pid").LinkTarget}" : string.Empty;
    }

    private static bool IsGone(LockOwner owner)
    {
        if (owner.Host != Environment.MachineName || owner.Scope != GetProcessScope())
            return false;
        try
        {
            Process.GetProcessById(owner.Process).Dispose();
            return false;
        }
        catch (ArgumentException)
        {
            return true;
        }
    }

    private async Task ChangeAsync(Func<CancellationToken, Task> change, CancellationToken cancellationToken)
    {
        if (IsExpired)
            throw CreateLostError();
        using var linked = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken, _expired.Token);
        try
        {
            await change(linked.Token);
        }
        catch (OperationCanceledException) when (!cancellationToken.IsCancellationRequested && IsExpired)
        {
            throw CreateLostError();
        }
        catch (IOException error) when (BackupStores.IsFull(error))
        {
            throw new StoreFullException(Location, error);
        }
    }

    private BackupException CreateLostError() => new(
        $"the lock on {Location} was removed, or not renewed for five minutes{(_renewalError is { } last ? $" ({last.Message})" : "")}. "
        + "Run the command again",
        _renewalError);

    private async Task RenewAsync(CancellationToken cancellationToken)
    {
        var now = _context.Clock.GetUtcNow();
        var owner = new LockOwner(Environment.MachineName, GetProcessScope(), Environment.ProcessId, now);
        try
        {
            await WriteAsync(_name, JsonSerializer.SerializeToUtf8Bytes(owner, BackupJson.Default.LockOwner), cancellationToken);
        }
        catch (StoreFullException)
        {
            // An empty file fits on a full disk, and excludes the others just as well. Without it, no prune could make room.
            await WriteAsync(_name, default, cancellationToken);
        }

        if (IsExpired)
            throw CreateLostError();
        Volatile.Write(ref _renewedTicks, now.UtcTicks);
        _expired.CancelAfter(TimeSpan.FromTicks(Math.Max(0, (now + StopAfter - _context.Clock.GetUtcNow()).Ticks)));
    }

    private async Task KeepRenewingAsync()
    {
        while (!_released.IsCancellationRequested && !IsExpired)
        {
            try
            {
                await Task.Delay(RenewalInterval, _context.Clock, _released.Token);
                await RenewAsync(_released.Token);
            }
            catch (Exception error) when (error is IOException or UnauthorizedAccessException)
            {
                _renewalError = error;
            }
            catch (Exception error) when (error is OperationCanceledException or BackupException)
            {
                // The lock was released or has expired. The next change reports the latter.
                return;
            }
        }
    }

    private async Task ExcludeOthersAsync(CancellationToken cancellationToken)
    {
        // The age of a lock is measured with the store's clock, because the clocks of two writers may differ.
        var locks = await _store.ListKindAsync(FileKind.Lock, cancellationToken);
        var own = locks.Find(file => file.Name == _name) ?? throw CreateLostError();
        await ExcludeAsync(this, locks.Where(file => file != own), own.Modified, cancellationToken);
    }

    /// <summary>Deletes the stale locks among those of other writers, and fails if one is fresh.</summary>
    internal static async Task ExcludeAsync(
        IBackupStore store, IEnumerable<StoredFile> locks, DateTimeOffset now, CancellationToken cancellationToken)
    {
        foreach (var other in locks)
        {
            LockOwner? owner;
            try
            {
                var bytes = new byte[MaxLockSize];
                var length = await store.ReadAsync(other.Name, 0, bytes, cancellationToken);
                owner = JsonSerializer.Deserialize(bytes.AsSpan(0, length), BackupJson.Default.LockOwner);
            }
            catch (FileNotFoundException)
            {
                continue;
            }
            catch (JsonException)
            {
                owner = null;
            }

            if (now - other.Modified < StaleAfter && (owner is null || !IsGone(owner)))
            {
                var who = owner is null ? "another command" : $"the process {owner.Process} on {owner.Host}";
                throw new BackupException($"{store.Location} is locked by {who}. Try again when it has ended. "
                    + "The lock of a killed command expires in ten minutes");
            }

            await store.DeleteAsync(other.Name, cancellationToken);
        }
    }
}

/// <summary>The content of a lock.</summary>
internal sealed record LockOwner(string Host, string Scope, int Process, DateTimeOffset Time);
