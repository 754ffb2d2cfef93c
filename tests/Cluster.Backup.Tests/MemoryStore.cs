using System.Collections.Concurrent;
using System.Runtime.CompilerServices;

namespace Cluster.Backup.Tests;

/// <summary>A store in memory. Each writer has a view of its own, whose operations a test can fail or hold up.</summary>
internal sealed class MemoryStore(TimeProvider clock, ConcurrentDictionary<string, (byte[] Bytes, DateTimeOffset Modified)> files)
    : IBackupStore
{
    private int _operations;

    public MemoryStore(TimeProvider clock)
        : this(clock, new())
    {
    }

    public string Location => "memory";

    public bool IsRemote { get; init; }

    /// <summary>Is called with the number and a description of each operation, before it takes effect.</summary>
    public Func<int, string, Task> Before { get; set; } = static (_, _) => Task.CompletedTask;

    /// <summary>Is called after a change has taken effect, where a failure is a lost response.</summary>
    public Func<int, string, Task> After { get; set; } = static (_, _) => Task.CompletedTask;

    /// <summary>The size of the disk. As in a directory, a file that replaces another needs room beside it.</summary>
    public long Capacity { get; set; } = long.MaxValue;

    public long Size => files.Values.Sum(file => (long)file.Bytes.Length);

    public HashSet<string> Archived { get; } = [];

    public ConcurrentQueue<string> Log { get; } = new();

    public byte[] this[string name]
    {
        get => files[name].Bytes;
        set => files[name] = (value, clock.GetUtcNow());
    }

    public string[] GetNames(string start = "") =>
        [.. files.Keys.Where(name => name.StartsWith(start, StringComparison.Ordinal)).Order(StringComparer.Ordinal)];

    public void Remove(string name) => Assert.True(files.TryRemove(name, out _));

    public MemoryStore CreateView() => new(clock, files) { IsRemote = IsRemote };

    public MemoryStore Copy(TimeProvider otherClock) => new(otherClock, new(files));

    public async IAsyncEnumerable<StoredFile> ListAsync(string folder, [EnumeratorCancellation] CancellationToken cancellationToken)
    {
        await BeginAsync($"list {folder}", cancellationToken);
        foreach (var (name, file) in files.ToArray().Where(file => folder == "" || file.Key.StartsWith(folder + "/")))
            yield return new(name, file.Bytes.Length, file.Modified) { MayBeArchived = Archived.Contains(name) };
    }

    public async Task<int> ReadAsync(string name, long offset, Memory<byte> buffer, CancellationToken cancellationToken)
    {
        await BeginAsync($"read {name}", cancellationToken);
        if (Archived.Contains(name))
            throw new ArchivedFileException(name);
        var bytes = files.TryGetValue(name, out var file) ? file.Bytes : throw new FileNotFoundException(name);
        var rest = bytes.AsMemory((int)Math.Min(offset, bytes.Length));
        var length = Math.Min(rest.Length, buffer.Length);
        rest[..length].CopyTo(buffer);
        return length;
    }

    public async Task WriteAsync(string name, ReadOnlyMemory<byte> content, CancellationToken cancellationToken)
    {
        var number = await BeginAsync($"write {name}", cancellationToken);
        if (content.Length > Capacity - Size)
            throw new IOException("no space left", BackupStores.NoSpace);
        this[name] = content.ToArray();
        await After(number, $"write {name}");
    }

    public async Task DeleteAsync(string name, CancellationToken cancellationToken)
    {
        var number = await BeginAsync($"delete {name}", cancellationToken);
        files.TryRemove(name, out _);
        await After(number, $"delete {name}");
    }

    public Task<bool> IsArchivedAsync(string name, CancellationToken cancellationToken) => Task.FromResult(Archived.Contains(name));

    public void Dispose()
    {
    }

    private async Task<int> BeginAsync(string operation, CancellationToken cancellationToken)
    {
        var number = Interlocked.Increment(ref _operations) - 1;
        Log.Enqueue(operation);
        await Before(number, operation);
        cancellationToken.ThrowIfCancellationRequested();
        return number;
    }
}
