namespace Ipld;

/// <summary>The mode and the modification time that the root block of a file, link or directory may have.</summary>
/// <param name="Mode">The twelve permission bits; null for none.</param>
/// <param name="Mtime">The seconds since 1970 and the nanoseconds; null for none.</param>
public readonly record struct EntryAttributes(uint? Mode, (long Seconds, uint? Nanoseconds)? Mtime)
{
    public bool IsEmpty => Mode is null && Mtime is null;

    /// <summary>Returns a time as Kubo stores it, which leaves out nanoseconds of 0.</summary>
    public static (long Seconds, uint? Nanoseconds) CreateTime(long seconds, uint nanoseconds) =>
        (seconds, nanoseconds > 0 ? nanoseconds : null);

    public static EntryAttributes FromNode(UnixFsNode node)
    {
        ArgumentNullException.ThrowIfNull(node);
        return new(node.Mode, node.Mtime);
    }

    internal UnixFsNode ApplyTo(UnixFsNode node) => IsEmpty ? node : node with { Mode = Mode, Mtime = Mtime };
}
