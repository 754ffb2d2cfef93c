using System.Runtime.Versioning;
using System.Security.Cryptography;

namespace Cluster.EndToEnd.Tests.Folders;

/// <summary>A directory that is edited at random, as people and programs do.</summary>
[UnsupportedOSPlatform("windows")]
internal sealed class RandomTree(string root, Random random)
{
    private static readonly string[] Names =
        ["a", "A", ".hidden", "two words", "grüße", "-x", "%41+@1", "line\nbreak", "😀", "back\\slash"];
    private static readonly int[] Sizes = [0, 1, 30, 700, 5000, 262_144, 262_145, 600_000];
    private static readonly int[] FileModes = [0b110_100_100, 0b110_000_000, 0b100_100_100, 0b111_101_101, 0b110_110_110];
    private static readonly int[] DirectoryModes = [0b111_101_101, 0b111_000_000, 0b001_111_111_111, 0b111_111_101];

    /// <summary>Returns a line for each entry below a directory, with its kind, mode, date to the nanosecond, target and hash.</summary>
    public static async Task<List<string>> DescribeAsync(string directory)
    {
        var (code, output) = await PublishedPrograms.RunAsync("find", [directory, "-printf", @"%P\0%y %m %T@ %l\0"]);
        Assert.True(code == 0, output);
        return [.. output.Split('\0').SkipLast(1).Chunk(2).Select(Describe).Order(StringComparer.Ordinal)];

        string Describe(string[] fields) =>
            $"{fields[0]}: {fields[1]} {(fields[1][0] == 'f' ? Hash(Path.Join(directory, fields[0])) : "")}";
    }

    /// <summary>Returns the hash of each file by its path.</summary>
    public static IEnumerable<(string Path, string Hash)> HashFiles(string directory) => List(new(directory)).OfType<FileInfo>()
        .Where(static file => file.LinkTarget is null)
        .Select(file => (Path.GetRelativePath(directory, file.FullName), Hash(file.FullName)));

    public void Edit(int count)
    {
        Directory.CreateDirectory(root);
        for (var step = 0; step < count; step++)
        {
            var entries = List(new(root)).ToList();
            var directories = entries.Where(IsDirectory).Select(static entry => entry.FullName).Prepend(root).ToList();
            var free = Path.Join(Choose(directories), $"{Choose(Names)}{random.Next(1000)}");
            if (Path.Exists(free) || new FileInfo(free).LinkTarget is not null)
                continue;
            if (entries.Count < 10 || random.Next(2) == 0)
                Create(free);
            else
                Change(Choose(entries), free);
        }
    }

    private static string Hash(string path) => Convert.ToHexString(SHA256.HashData(File.ReadAllBytes(path)));

    private static bool IsDirectory(FileSystemInfo entry) => entry is DirectoryInfo { LinkTarget: null };

    private static IEnumerable<FileSystemInfo> List(DirectoryInfo directory) => directory.GetFileSystemInfos()
        .OrderBy(static entry => entry.Name, StringComparer.Ordinal)
        .SelectMany(static entry => (IsDirectory(entry) ? List((DirectoryInfo)entry) : []).Prepend(entry));

    private static void Delete(FileSystemInfo entry)
    {
        if (IsDirectory(entry))
            Directory.Delete(entry.FullName, recursive: true);
        else
            File.Delete(entry.FullName);
    }

    private T Choose<T>(IReadOnlyList<T> items) => items[random.Next(items.Count)];

    private byte[] CreateBytes()
    {
        var bytes = new byte[Choose(Sizes)];
        if (random.Next(8) > 0)
            random.NextBytes(bytes);
        return bytes;
    }

    private void Create(string path)
    {
        switch (random.Next(8))
        {
            case 0 or 1:
                Directory.CreateDirectory(path).UnixFileMode = (UnixFileMode)Choose(DirectoryModes);
                break;
            case 2:
                File.CreateSymbolicLink(path, Choose([".", "..", "../missing", root, Choose(Names)]));
                break;
            default:
                File.WriteAllBytes(path, CreateBytes());
                File.SetUnixFileMode(path, (UnixFileMode)Choose(FileModes));
                break;
        }
    }

    private void Change(FileSystemInfo entry, string free)
    {
        var isLink = entry.LinkTarget is not null;
        switch (random.Next(9))
        {
            case 0:
                Delete(entry);
                break;
            case 1:
                Delete(entry);
                Create(entry.FullName);
                break;
            case 2 or 3 when !isLink && !free.StartsWith(entry.FullName + "/", StringComparison.Ordinal):
                Directory.Move(entry.FullName, free);
                break;
            case 4 when !isLink:
                entry.UnixFileMode = (UnixFileMode)Choose(IsDirectory(entry) ? DirectoryModes : FileModes);
                break;
            case 5:
                entry.LastWriteTimeUtc = DateTime.UnixEpoch.AddTicks(random.NextInt64(-1L << 50, 1L << 54));
                break;
            case var kind when entry is FileInfo && !isLink:
                Write(entry, appends: kind < 8);
                break;
        }
    }

    /// <summary>Appends to a file, or changes one byte and sets the date back.</summary>
    private void Write(FileSystemInfo entry, bool appends)
    {
        var date = entry.LastWriteTimeUtc;
        entry.UnixFileMode |= UnixFileMode.UserWrite;
        using (var file = File.OpenHandle(entry.FullName, FileMode.Open, FileAccess.Write))
        {
            var length = RandomAccess.GetLength(file);
            RandomAccess.Write(file, appends ? CreateBytes() : [(byte)random.Next()], appends ? length : random.NextInt64(length));
        }

        if (!appends)
            entry.LastWriteTimeUtc = date;
    }
}
