using Cluster.Connector.Writing;

namespace Cluster.Connector.Tests.Writing;

/// <summary>
/// A file system in memory that promises no more than POSIX. A power cut empties the files that were not synced, and may undo any change
/// of a name whose directory was not. A rename happens wholly or not at all. Not thread-safe.
/// </summary>
internal sealed class FakeDisk(string root) : IBlockDisk, IDiskSync
{
    private readonly Dictionary<string, Node> _names = [];
    private readonly List<Change> _changes = [];

    public Task RunAsync(Action work) => throw new NotSupportedException("the stepped disk runs the work");

    public int? Read(string path, Span<byte> buffer)
    {
        if (!_names.TryGetValue(path, out var file))
            return null;
        var length = Math.Min(buffer.Length, file.Data!.Length);
        file.Data.AsSpan(0, length).CopyTo(buffer);
        return length;
    }

    public void Create(string path, ReadOnlySpan<byte> data)
    {
        Assert.True(HasParent(path) && !_names.ContainsKey(path));
        Apply(new(null, path, new(data.ToArray())));
    }

    public long? GetSize(string path) => _names.GetValueOrDefault(path)?.Data?.Length;

    public bool TryRename(string from, string to)
    {
        if (!_names.TryGetValue(from, out var file) || !HasParent(to))
            return false;
        Apply(new(from, to, file));
        return true;
    }

    public void CreateDirectory(string path)
    {
        if (!_names.ContainsKey(path))
            Apply(new(null, path, new(null)));
    }

    public void Delete(string path)
    {
        if (_names.TryGetValue(path, out var file))
            Apply(new(path, null, file));
    }

    public IReadOnlyList<string> ListFiles(string directory) => [.. _names.Keys.Where(path => Path.GetDirectoryName(path) == directory)];

    public IDiskSync BeginWrites() => this;

    public Task SyncAsync(IReadOnlyCollection<string> files, IReadOnlyCollection<string> directories)
    {
        foreach (var path in files)
            _names[path].IsSynced = true;
        foreach (var change in _changes.Where(change => directories.Contains(Path.GetDirectoryName(change.To ?? change.From))))
            change.IsSynced = true;
        return Task.CompletedTask;
    }

    public void Dispose()
    {
    }

    /// <summary>Returns the disk as it is after a power cut.</summary>
    /// <param name="survives">Decides the fate of each change that was not synced.</param>
    public FakeDisk CutPower(Func<bool> survives)
    {
        var after = new FakeDisk(root);
        var copies = _changes.Select(static change => change.Node).Distinct().ToDictionary(static node => node, GetDurable);
        foreach (var change in _changes)
        {
            if ((change.IsSynced || survives()) && (change.To is null || after.HasParent(change.To)))
                after.Apply(new(change.From, change.To, copies[change.Node]) { IsSynced = true });
        }

        return after;

        static Node GetDurable(Node node) => new(node.IsSynced || node.Data is null ? node.Data : []) { IsSynced = true };
    }

    private bool HasParent(string path) => Path.GetDirectoryName(path) is { } parent && (parent == root || _names.ContainsKey(parent));

    private void Apply(Change change)
    {
        _changes.Add(change);
        if (change.From is not null)
            _names.Remove(change.From);
        if (change.To is not null)
            _names[change.To] = change.Node;
    }

    /// <param name="data">Null for a directory.</param>
    private sealed class Node(byte[]? data)
    {
        public byte[]? Data => data;

        public bool IsSynced { get; set; }
    }

    private sealed record Change(string? From, string? To, Node Node)
    {
        public bool IsSynced { get; set; }
    }
}
