using System.IO.Enumeration;
using Cluster.Ctl.Commands;

namespace Cluster.Ctl.Mirroring;

/// <summary>An entry of a local directory.</summary>
/// <param name="Name">Its name.</param>
/// <param name="Stamp">Its status, unless there is an error.</param>
/// <param name="Error">The reason why its status is unknown; null if it is known.</param>
internal readonly record struct LocalEntry(string Name, FileStamp Stamp, FileError? Error);

/// <summary>Lists one local directory with the status of each entry.</summary>
internal static class LocalDirectory
{
    // The defaults would skip hidden files, and take a directory that cannot be read for an empty one.
    private static readonly EnumerationOptions Options = new() { AttributesToSkip = 0, IgnoreInaccessible = false };

    private static readonly FileError NotUnicode = new("its name is not valid Unicode, which IPFS needs, so rename it");

    /// <summary>Returns the entries in the ordinal order of their names, or the reason why they cannot all be listed.</summary>
    public static (LocalEntry[] Entries, FileError? Error) Read(string path)
    {
        List<string> names;
        try
        {
            names = [.. new FileSystemEnumerable<string>(path, static (ref entry) => entry.FileName.ToString(), Options)];
        }
        catch (Exception error) when (error is IOException or UnauthorizedAccessException)
        {
            return ([], FileError.FromException(error));
        }

        names.Sort(StringComparer.Ordinal);
        var entries = new LocalEntry[names.Count];
        for (var index = 0; index < entries.Length; index++)
        {
            var name = names[index];
            var (stamp, error) = FileStamp.Read(Path.Join(path, name));

            // .NET replaces the bytes that are not UTF-8. Then nothing has that name, or it is that of another entry.
            var isReplaced = name.Contains('\uFFFD', StringComparison.Ordinal)
                && (error is { IsMissing: true } || (index > 0 && names[index - 1] == name));
            var isInvalid = isReplaced || (OperatingSystem.IsWindows() && !FolderWalk.IsUnicode(name));
            entries[index] = new(name, stamp, isInvalid ? NotUnicode : error);
        }

        return (entries, null);
    }
}
