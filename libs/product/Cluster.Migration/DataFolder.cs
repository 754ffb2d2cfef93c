using System.Security.Cryptography;
using System.Text;
using Cluster.Migration.Badger;
using Cluster.Migration.Lsm;

namespace Cluster.Migration;

/// <summary>A folder in which v1.1.6 keeps the data of a peer.</summary>
/// <param name="Kind">The datastore, <c>pebble</c>, <c>badger3</c>, <c>badger</c> or <c>leveldb</c>; or <c>raft</c>.</param>
/// <param name="Path">The folder.</param>
public sealed record DataFolder(string Kind, string Path)
{
    /// <summary>All kinds of folders, the default datastore first.</summary>
    public static IReadOnlyList<string> Kinds { get; } = ["pebble", "badger3", "badger", "leveldb", "raft"];

    /// <summary>Whether the folder contains data, readable or not.</summary>
    public bool HasData => Directory.Exists(Path) && Kind switch
    {
        "pebble" => Any("marker.*") || Any("MANIFEST-*") || Any("*.sst"),
        "leveldb" => File.Exists(System.IO.Path.Combine(Path, "CURRENT")) || Any("MANIFEST-*"),
        "raft" => File.Exists(System.IO.Path.Combine(Path, "raft.db")) || Directory.Exists(System.IO.Path.Combine(Path, "snapshots")),
        _ => File.Exists(System.IO.Path.Combine(Path, "MANIFEST")) || Any("*.vlog"),
    };

    /// <summary>Opens the datastore; a folder of Raft has none.</summary>
    /// <exception cref="UnreadableDataException">The data is damaged, or has a format that this program does not know completely.</exception>
    public IDatastoreReader Open()
    {
        try
        {
            return Kind switch
            {
                "pebble" => LsmDatabase.OpenPebble(Path),
                "leveldb" => LsmDatabase.OpenLevelDb(Path),
                "badger3" => new BadgerDatabase(Path, isVersion3: true),
                "badger" => new BadgerDatabase(Path, isVersion3: false),
                _ => throw new UnreadableDataException($"{Path} is no datastore"),
            };
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            throw new UnreadableDataException($"{Path} cannot be read: {e.Message}", e);
        }
    }

    /// <summary>Computes a value that changes when v1.1.6 is started with the folder, and not when the folder is copied.</summary>
    public byte[] ComputeFingerprint()
    {
        // Not in folders below: the databases of this program may be there.
        var files = new DirectoryInfo(Path).EnumerateFiles().Select(static file => $"{file.Name} {file.Length}\n").Order(StringComparer.Ordinal);
        return SHA256.HashData(Encoding.UTF8.GetBytes(string.Concat(files)));
    }

    private bool Any(string pattern) => Directory.EnumerateFiles(Path, pattern).Any();
}
