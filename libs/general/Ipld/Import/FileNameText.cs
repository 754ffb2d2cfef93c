using System.Buffers;
using System.Text;
using System.Text.Unicode;

namespace Ipld;

/// <summary>
/// Converts file names between bytes and text without loss. Names on Linux may contain bytes that are not UTF-8, and different names must stay different.
/// </summary>
public static class FileNameText
{
    // An invalid byte becomes a lone low surrogate, which no valid text contains: U+DC80 to U+DCFF, as in Python's "surrogateescape".
    private const char Escape = '\uDC00';

    /// <summary>Returns the text of a name.</summary>
    public static string FromBytes(ReadOnlySpan<byte> name)
    {
        if (Utf8.IsValid(name))
        {
            return Encoding.UTF8.GetString(name);
        }

        var text = new StringBuilder(name.Length);
        while (!name.IsEmpty)
        {
            var status = Rune.DecodeFromUtf8(name, out var rune, out var length);
            if (status == OperationStatus.Done)
            {
                text.Append(rune);
            }
            else
            {
                foreach (var octet in name[..length])
                {
                    text.Append((char)(Escape + octet));
                }
            }

            name = name[length..];
        }

        return text.ToString();
    }

    /// <summary>Returns the bytes of a name: the reverse of <see cref="FromBytes"/>.</summary>
    public static byte[] ToBytes(string name)
    {
        ArgumentNullException.ThrowIfNull(name);
        var bytes = new byte[Encoding.UTF8.GetMaxByteCount(name.Length)];
        var length = 0;
        ReadOnlySpan<char> rest = name;
        while (!rest.IsEmpty)
        {
            Utf8.FromUtf16(rest, bytes.AsSpan(length), out var read, out var written, replaceInvalidSequences: false);
            length += written;
            rest = rest[read..];
            if (rest.IsEmpty)
            {
                break;
            }

            if (rest[0] is >= (char)(Escape + 0x80) and <= (char)(Escape + 0xff))
            {
                bytes[length++] = (byte)(rest[0] - Escape);
            }
            else
            {
                length += Rune.ReplacementChar.EncodeToUtf8(bytes.AsSpan(length));
            }

            rest = rest[1..];
        }

        return bytes[..length];
    }
}
