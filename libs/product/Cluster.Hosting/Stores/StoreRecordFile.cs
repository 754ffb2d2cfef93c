using DurableFiles;

namespace Cluster.Hosting.Stores;

/// <summary>
/// The file <c>stores.json</c> beside <c>identity.json</c>. While the services run, only the consensus service writes it. At other times
/// the holder of the directory's lock does. Thread-safe.
/// </summary>
public sealed class StoreRecordFile(string configurationFolder)
{
    private const int MaxBytes = 1 << 20;

    private readonly Lock _lock = new();

    public string Folder { get; } = StoreLocation.Normalize(configurationFolder);

    public string Location => Path.Combine(Folder, "stores.json");

    /// <exception cref="StartupException">The file exists but cannot be read, which must not pass for a first start.</exception>
    public StoreRecord Read()
    {
        try
        {
            return new FileInfo(Location).Length <= MaxBytes
                ? StoreRecord.Parse(File.ReadAllBytes(Location))
                : throw new FormatException("it is larger than 1 MiB");
        }
        catch (IOException error) when (error is FileNotFoundException or DirectoryNotFoundException)
        {
            return StoreRecord.Empty;
        }
        catch (Exception error) when (error is IOException or UnauthorizedAccessException or FormatException)
        {
            throw new StartupException(
                $"reading {Location}",
                $"{error.Message.TrimEnd('.')}. Repair the file, or make sure that all disks of the peer are mounted and then delete it",
                error);
        }
    }

    /// <summary>Changes the record. An unchanged one is not written, so that a peer also starts on a full disk.</summary>
    public void Update(Func<StoreRecord, StoreRecord> change)
    {
        lock (_lock)
        {
            var before = Read();

            // The file has no secrets, and the peer's user must still be able to read it after root has run a command.
            if (change(before).ToJson() is var text && text != before.ToJson())
                AtomicFile.WriteText(Location, text, new() { IsPublic = true });
        }
    }

    /// <summary>Marks an existing directory, and records it as the store. A store that is recorded already keeps its origin.</summary>
    public void Remember(StoreLocation store, bool isAdopted)
    {
        var id = DirectoryMark.GetOrCreate(store.Folder);
        var path = StoreLocation.IsWithin(store.Folder, Folder) ? Path.GetRelativePath(Folder, store.Folder) : store.Folder;
        Update(record => record.WithStore(
            store.Name,
            record.Stores.GetValueOrDefault(store.Name) is { } known && known.Id == id
                ? known with { Path = path, IsReplaced = false }
                : new(path, id) { IsAdopted = isAdopted }));
    }

    /// <summary>Returns the absolute path at which a store was last seen.</summary>
    public string GetPath(StoreEntry entry) => StoreLocation.Normalize(Path.Combine(Folder, entry.Path));

    /// <summary>Returns a command line for this peer that the operator can paste into a shell.</summary>
    public string FormatCommand(params IEnumerable<string> arguments) =>
        string.Join(' ', ((string[])["ipfs-cluster-service", "--config", Folder, .. arguments]).Select(Quote));

    private static string Quote(string word) => word.All(static c => char.IsAsciiLetterOrDigit(c) || c is '/' or '.' or '-' or '_')
        ? word
        : $"'{word.Replace("'", @"'\''", StringComparison.Ordinal)}'";
}
