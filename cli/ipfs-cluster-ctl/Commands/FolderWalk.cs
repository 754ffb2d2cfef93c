using System.Text;
using Cluster.Ctl.Ignoring;
using Cluster.Model;

namespace Cluster.Ctl.Commands;

/// <summary>A file, folder or link to add.</summary>
/// <param name="Path">Where it is.</param>
/// <param name="Name">Its path in the upload.</param>
/// <param name="Status">Its type and size.</param>
internal readonly record struct FoundFile(string Path, string Name, FileStatus Status);

/// <summary>Lists a file or a folder with everything in it: depth first, ordered by the bytes of the names, as v1.1.6 does.</summary>
internal static class FolderWalk
{
    /// <summary>Lists the entries. Keeps only the names of the open folders in memory, and needs no stack for deep ones.</summary>
    /// <exception cref="CommandException">An entry cannot be added; the message names it.</exception>
    public static IEnumerable<FoundFile> List(string path, string name, UploadFilter filter, Action<string>? onHidden = null)
    {
        var root = new FoundFile(path, name, GetStatus(path));
        yield return root;
        if (root.Status.Kind != FileKind.Folder)
            yield break;
        var open = new Stack<(FoundFile Folder, IEnumerator<string> Names)>();
        open.Push((root, GetNames(path)));
        while (open.TryPeek(out var current))
        {
            if (!current.Names.MoveNext())
            {
                open.Pop();
                continue;
            }

            var child = Path.Combine(current.Folder.Path, current.Names.Current);
            var childName = current.Folder.Name + "/" + current.Names.Current;

            // What is left out need not be fit for an upload, so this comes before GetStatus.
            if (filter.Rules.Count > 0 && filter.IsIgnored(childName[(name.Length + 1)..], FileStatus.Read(child).Status.Kind == FileKind.Folder))
                continue;
            if (filter.IsHidden(current.Names.Current))
            {
                onHidden?.Invoke(current.Names.Current);
                continue;
            }

            var found = new FoundFile(child, childName, GetStatus(child));
            yield return found;
            if (found.Status.Kind == FileKind.Folder)
                open.Push((found, GetNames(child)));
        }
    }

    /// <summary>Returns type and size of what can be added.</summary>
    /// <exception cref="CommandException">It cannot.</exception>
    public static FileStatus GetStatus(string path)
    {
        var (status, error) = FileStatus.Read(path);
        if (error is null && OperatingSystem.IsWindows() && !IsUnicode(path))
            throw new CommandException(string.Empty, $"{path}: the name is not valid Unicode, which IPFS needs: rename it");
        if (error is not null)
        {
            // .NET replaces the bytes that are not UTF-8, and then nothing has that name.
            throw new CommandException(string.Empty, path.Contains('\uFFFD', StringComparison.Ordinal)
                ? $"{path}: the name is not UTF-8, which IPFS needs: rename it"
                : $"{path}: {error}. Check the path.");
        }

        return status.Kind switch
        {
            FileKind.NamedPipe => throw Unrecognized(path, "a pipe"),
            FileKind.Socket => throw Unrecognized(path, "a socket"),
            FileKind.Device => throw Unrecognized(path, "a device"),
            _ => status,
        };
    }

    /// <summary>Creates the error for a file that has no end or no content.</summary>
    public static CommandException Unrecognized(string path, string kind) =>
        new(string.Empty, $"unrecognized file type for {path}: it is {kind}; files, directories and symbolic links can be added");

    public static bool IsUnicode(string path) => Encoding.UTF8.GetString(Encoding.UTF8.GetBytes(path)) == path;

    private static IEnumerator<string> GetNames(string folder)
    {
        string[] names;
        try
        {
            names = Directory.GetFileSystemEntries(folder);
        }
        catch (Exception error) when (error is IOException or UnauthorizedAccessException)
        {
            throw new CommandException(string.Empty, $"open {folder}: {ErrorText.Cause(error)}");
        }

        for (var i = 0; i < names.Length; i++)
            names[i] = Path.GetFileName(names[i]);
        Array.Sort(names, CompareBytes);
        return names.AsEnumerable().GetEnumerator();
    }

    /// <summary>Compares as the UTF-8 bytes do: characters beyond U+FFFF come last, although their UTF-16 code units do not.</summary>
    internal static int CompareBytes(string first, string second)
    {
        var length = Math.Min(first.Length, second.Length);
        for (var i = 0; i < length; i++)
        {
            if (first[i] != second[i])
                return Rank(first[i]) - Rank(second[i]);
        }

        return first.Length - second.Length;

        static int Rank(char unit) => char.IsSurrogate(unit) ? unit + 0x10000 : unit;
    }
}
