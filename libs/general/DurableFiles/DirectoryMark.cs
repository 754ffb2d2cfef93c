namespace DurableFiles;

/// <summary>
/// A small file with a random ID, by which a program recognizes its directory. It tells that directory from an empty mount point and from
/// another disk, and unlike a device number it survives a move or a copy.
/// </summary>
public static class DirectoryMark
{
    public const string FileName = "store-id";

    private const int MaxLength = 64;

    /// <summary>Returns the ID; null if the directory or its mark is missing.</summary>
    public static string? Read(string directory)
    {
        try
        {
            using var reader = new StreamReader(Path.Combine(directory, FileName));
            Span<char> text = stackalloc char[MaxLength];
            return text[..reader.ReadBlock(text)].Trim() is { IsEmpty: false } id ? id.ToString() : null;
        }
        catch (IOException error) when (error is FileNotFoundException or DirectoryNotFoundException)
        {
            return null;
        }
    }

    /// <summary>Returns the ID of an existing directory, and marks it first if it has none.</summary>
    public static string GetOrCreate(string directory) => Read(directory) ?? Write(directory, Guid.NewGuid().ToString("N"));

    /// <summary>Passes the mark, if there is one, to a directory that may take the place of the first.</summary>
    public static void Copy(string from, string to)
    {
        if (Read(from) is { } id)
            Write(to, id);
    }

    private static string Write(string directory, string id)
    {
        AtomicFile.WriteText(Path.Combine(directory, FileName), id + "\n", new() { IsPublic = true });

        // The directory itself may be new.
        if (Path.GetDirectoryName(Path.TrimEndingDirectorySeparator(Path.GetFullPath(directory))) is { } parent)
            DirectorySync.Flush(parent);
        return id;
    }
}
