using System.Formats.Tar;
using Cluster.Ctl.Commands;

namespace Cluster.Ctl.Downloads;

/// <summary>Verifies what an interrupted download has left on the disk.</summary>
internal static class KeptFiles
{
    /// <summary>Returns whether every entry is as it was saved, and lies in a real directory below the root.</summary>
    public static async Task<bool> AreIntactAsync(string root, IEnumerable<SavedEntry> entries, CancellationToken cancellationToken)
    {
        var (directories, buffer) = (new HashSet<string>(), new byte[1 << 20]);
        foreach (var entry in entries)
        {
            var path = Path.Join(root, entry.Place);
            var (status, error) = FileStatus.Read(path);
            var isInside = path == root || (directories.Contains(Path.GetDirectoryName(path)!) && Path.GetFileName(path) != "..");
            var isIntact = isInside && error is null && entry.Type switch
            {
                TarEntryType.Directory => status.Kind == FileKind.Folder && directories.Add(path),
                TarEntryType.SymbolicLink => entry.Length == entry.Written.Bytes,
                _ => status.Kind == FileKind.Regular && status.Size <= entry.Length
                    && await StartsAsWrittenAsync(path, entry, buffer, cancellationToken),
            };
            if (!isIntact)
                return false;
        }

        return true;
    }

    /// <summary>A write that failed can have left more bytes than were recorded. They will be overwritten.</summary>
    private static async Task<bool> StartsAsWrittenAsync(string path, SavedEntry entry, byte[] buffer, CancellationToken cancellationToken)
    {
        await using var file = File.OpenRead(path);
        (long Bytes, uint Checksum) found = default;
        while (await file.ReadAsync(GetRoom(), cancellationToken) is > 0 and var read)
            found = SavedEntry.Extend(found, buffer.AsSpan(0, read));
        return found == entry.Written;

        Memory<byte> GetRoom() => buffer.AsMemory(0, (int)Math.Min(buffer.Length, entry.Written.Bytes - found.Bytes));
    }
}
