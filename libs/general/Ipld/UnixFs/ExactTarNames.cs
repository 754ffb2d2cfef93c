using System.Formats.Tar;
using System.Text;
using System.Text.Unicode;

namespace Ipld;

/// <summary>
/// Writes tar entries whose names are not UTF-8. <see cref="TarWriter"/> would replace such bytes, and give two files the same name. It
/// therefore gets stand-ins of the same length, which are then overwritten in the PAX records, where no checksum covers them.
/// </summary>
internal static class ExactTarNames
{
    private const int BlockBytes = 512;

    public static bool AreNeeded(TarEntry entry) => !Utf8.IsValid(FileNameText.ToBytes($"{entry.Name}/{entry.LinkName}"));

    /// <summary>Writes an entry whose names are spelled as <see cref="FileNameText"/> does.</summary>
    public static async Task WriteAsync(PaxTarEntry entry, Stream output, CancellationToken cancellationToken)
    {
        var (name, target, length) = (FileNameText.ToBytes(entry.Name), FileNameText.ToBytes(entry.LinkName), entry.Length);
        var standIn = new PaxTarEntry(entry.EntryType, ToAscii(name)) { Mode = entry.Mode, ModificationTime = entry.ModificationTime };
        if (target.Length > 0)
            standIn.LinkName = ToAscii(target);
        if (length > 0)
            standIn.DataStream = new SizedStream(AsyncEnumerable.Empty<ReadOnlyMemory<byte>>(), length);

        // The buffer receives the headers and the padding, between which the data belongs.
        using var buffer = new MemoryStream();
        await using var writer = new TarWriter(buffer, leaveOpen: true);
        await writer.WriteEntryAsync(standIn, cancellationToken);
        var frame = buffer.ToArray();
        Restore(frame, "path", name);
        Restore(frame, "linkpath", target);
        var headerBytes = frame.Length / BlockBytes * BlockBytes;
        await output.WriteAsync(frame.AsMemory(0, headerBytes), cancellationToken);
        await (entry.DataStream ?? Stream.Null).CopyToAsync(output, cancellationToken);
        await output.WriteAsync(frame.AsMemory(headerBytes), cancellationToken);
    }

    /// <summary>Also replaces spaces and control characters, so that no name can look like a record.</summary>
    private static string ToAscii(byte[] name) =>
        string.Concat(name.Select(static octet => octet is > 0x20 and < 0x7f ? (char)octet : '_'));

    private static void Restore(Span<byte> frame, string key, byte[] value)
    {
        var start = Encoding.ASCII.GetBytes($" {key}=");
        if (value.Length > 0)
            value.CopyTo(frame[(frame.IndexOf(start) + start.Length)..]);
    }
}
