using Cluster.Connector.Writing;

namespace Cluster.Connector.Tests.Writing;

/// <summary>Runs all work on a disk in the caller's thread, so that a test can act before each call, fail it, or weaken a sync.</summary>
internal sealed class SteppedDisk(IBlockDisk disk) : IBlockDisk
{
    /// <summary>Receives the name of each call before it is made.</summary>
    public Action<string> BeforeStep { get; set; } = static _ => { };

    /// <summary>Returns whether the syncs leave out a file or a directory.</summary>
    public Func<string, bool> IsNotSynced { get; set; } = static _ => false;

    public Task RunAsync(Action work)
    {
        work();
        return Task.CompletedTask;
    }

    public int? Read(string path, Span<byte> buffer) => Step(nameof(Read)).Read(path, buffer);

    public void Create(string path, ReadOnlySpan<byte> data)
    {
        try
        {
            Step(nameof(Create));
        }
        catch (IOException)
        {
            // A full disk leaves the beginning of a file.
            disk.Create(path, data[..(data.Length / 2)]);
            throw;
        }

        disk.Create(path, data);
    }

    public long? GetSize(string path) => disk.GetSize(path);

    public bool TryRename(string from, string to) => Step(nameof(TryRename)).TryRename(from, to);

    public void CreateDirectory(string path) => Step(nameof(CreateDirectory)).CreateDirectory(path);

    public void Delete(string path) => Step(nameof(Delete)).Delete(path);

    public IReadOnlyList<string> ListFiles(string directory) => disk.ListFiles(directory);

    public IDiskSync BeginWrites() => new SteppedSync(this, Step(nameof(BeginWrites)).BeginWrites());

    private IBlockDisk Step(string name)
    {
        BeforeStep(name);
        return disk;
    }

    private sealed class SteppedSync(SteppedDisk owner, IDiskSync sync) : IDiskSync
    {
        public Task SyncAsync(IReadOnlyCollection<string> files, IReadOnlyCollection<string> directories)
        {
            owner.Step(nameof(SyncAsync));
            sync.SyncAsync(Filter(files), Filter(directories)).GetAwaiter().GetResult();
            return Task.CompletedTask;
        }

        public void Dispose() => sync.Dispose();

        private string[] Filter(IEnumerable<string> paths) => [.. paths.Where(path => !owner.IsNotSynced(path))];
    }
}
