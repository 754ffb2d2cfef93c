using System.Security.Cryptography;
using System.Text;
using Cluster.Ctl.Commands;
using Cluster.Ctl.Platform;

namespace Cluster.Ctl.Downloads;

/// <summary>
/// The private directory beside the target in which a download is built. Its name begins with a hash of the content and the target, so the
/// same command finds it again, even after a crash. It is locked while in use, and deleted at the end unless it is kept.
/// </summary>
internal sealed class StagingFolder : IDisposable
{
    /// <summary>The file with the saved entries and a hash of them. Another format needs another name.</summary>
    private const string StateName = "state-1";

    private readonly FileStream _state;

    private StagingFolder(string location)
    {
        Location = location;
        _state = new(Path.Join(location, StateName), FileMode.OpenOrCreate, FileAccess.ReadWrite, FileShare.None, bufferSize: 0);
    }

    public string Location { get; }

    /// <summary>The place of the top entry.</summary>
    public string Root => Path.Join(Location, "content");

    public bool IsKept { get; private set; }

    /// <summary>Takes over the directory of an earlier run, or creates one.</summary>
    public static StagingFolder Open(string target, string content)
    {
        var full = Path.GetFullPath(target);
        var prefix = $".ipfs-cluster-get-{Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes($"{content}\0{full}")), 0, 6)}-";
        var parent = Path.GetDirectoryName(full)!;
        var earlier = Directory.EnumerateDirectories(parent, prefix + "*", new EnumerationOptions { AttributesToSkip = default });
        if (earlier.Where(IsOwn).Select(TryLock).FirstOrDefault(static folder => folder is not null) is { } found)
            return found;
        var location = Path.Join(parent, prefix + RandomNumberGenerator.GetHexString(16, lowercase: true));
        PrivateFolder.Create(location);
        return new(location);
    }

    /// <summary>Returns the entries that an earlier run has kept. Their record is erased, because the next write outdates it.</summary>
    public List<SavedEntry> TakeEntries()
    {
        var record = new byte[_state.Length];
        _state.ReadExactly(record);
        _state.SetLength(0);
        _state.Flush(flushToDisk: record.Length > 0);
        var (entries, length) = (new List<SavedEntry>(), record.Length - SHA256.HashSizeInBytes);
        if (length < 0 || !record.AsSpan(length).SequenceEqual(SHA256.HashData(record.AsSpan(0, length))))
            return entries;
        using var reader = new BinaryReader(new MemoryStream(record));
        while (reader.BaseStream.Position < length)
            entries.Add(SavedEntry.ReadFrom(reader));
        return entries;
    }

    /// <summary>Records the entries for a later run.</summary>
    /// <exception cref="IOException">The record cannot be written, so the directory will not be kept.</exception>
    public void Keep(IEnumerable<SavedEntry> entries)
    {
        using var record = new MemoryStream();
        using var writer = new BinaryWriter(record);
        foreach (var entry in entries)
            entry.WriteTo(writer);
        writer.Write(SHA256.HashData(record.GetBuffer().AsSpan(0, (int)record.Length)));
        record.WriteTo(_state);
        IsKept = true;
    }

    public void Dispose()
    {
        _state.Dispose();
        if (!IsKept)
            Directory.Delete(Location, recursive: true);
    }

    /// <summary>In a shared place such as /tmp, another user could have prepared a directory of that name.</summary>
    private static bool IsOwn(string path) => FileStatus.Read(path).Status.Kind == FileKind.Folder
        && (OperatingSystem.IsWindows() || CLibrary.ReadStatus(path, followLinks: false)?.Owner == CLibrary.GetUserId())
        && FileStatus.Read(Path.Join(path, StateName)).Status.Kind == FileKind.Regular;

    /// <summary>Returns null if another run is using the directory.</summary>
    private static StagingFolder? TryLock(string location)
    {
        try
        {
            return new(location);
        }
        catch (Exception error) when (error is IOException or UnauthorizedAccessException)
        {
            return null;
        }
    }
}
