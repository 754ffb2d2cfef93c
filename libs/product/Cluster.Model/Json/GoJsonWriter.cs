using System.Buffers;
using System.Buffers.Text;
using System.Globalization;
using System.Text;
using System.Text.Unicode;
using Ipld;
using Libp2p;

namespace Cluster.Model;

/// <summary>
/// Writes JSON byte for byte like Go's <c>encoding/json</c>: without spaces, and with <c>&lt; &gt; &amp;</c> and U+2028/9 escaped. Writes
/// directly into the memory of the buffer writer; call <see cref="Flush"/> at the end.
/// </summary>
public ref struct GoJsonWriter
{
    private const int Chunk = 4096;

    // ASCII characters that need no escape in a JSON string.
    private static readonly SearchValues<char> Plain = SearchValues.Create(
        Enumerable.Range(0x20, 0x60).Select(c => (char)c).Where(c => !"\"\\<>&".Contains(c, StringComparison.Ordinal)).ToArray());

    private readonly IBufferWriter<byte> _output;
    private Span<byte> _buffer;
    private int _used;

    public GoJsonWriter(IBufferWriter<byte> output)
    {
        ArgumentNullException.ThrowIfNull(output);
        _output = output;
        _buffer = output.GetSpan(Chunk);
        _used = 0;
    }

    /// <summary>Passes the written bytes to the buffer writer.</summary>
    public void Flush()
    {
        _output.Advance(_used);
        _buffer = default;
        _used = 0;
    }

    /// <summary>Writes bytes unchanged: punctuation and field names, for example <c>"{\"cid\":"u8</c>.</summary>
    public void Raw(scoped ReadOnlySpan<byte> utf8)
    {
        utf8.CopyTo(GetSpan(utf8.Length));
        _used += utf8.Length;
    }

    public void Raw(byte octet)
    {
        GetSpan(1)[0] = octet;
        _used++;
    }

    public void Null() => Raw("null"u8);

    public void Boolean(bool value) => Raw(value ? "true"u8 : "false"u8);

    public void Number(long value)
    {
        Utf8Formatter.TryFormat(value, GetSpan(20), out var written);
        _used += written;
    }

    public void Number(ulong value)
    {
        Utf8Formatter.TryFormat(value, GetSpan(20), out var written);
        _used += written;
    }

    /// <summary>Writes the shortest text that is read back as the same number, with an exponent below 1e-6 and from 1e21.</summary>
    public void Number(double value)
    {
        if (!double.IsFinite(value))
            throw new ArgumentException("JSON has no infinite numbers", nameof(value));
        Raw(Encoding.ASCII.GetBytes(GoFloat.ToText(value)));
    }

    public void String(scoped ReadOnlySpan<char> text)
    {
        Raw((byte)'"');
        while (!text.IsEmpty)
        {
            var plain = text.IndexOfAnyExcept(Plain);
            if (plain < 0)
                plain = text.Length;
            if (plain > 0)
            {
                var run = text[..Math.Min(plain, Chunk)];
                Ascii.FromUtf16(run, GetSpan(run.Length), out var written);
                _used += written;
                text = text[written..];
                continue;
            }

            text = text[Escape(text)..];
        }

        Raw((byte)'"');
    }

    /// <summary>Writes a string whose bytes need no escapes, such as the text of a CID.</summary>
    public void PlainString(scoped ReadOnlySpan<byte> ascii)
    {
        var room = GetSpan(ascii.Length + 2);
        room[0] = (byte)'"';
        ascii.CopyTo(room[1..]);
        room[ascii.Length + 1] = (byte)'"';
        _used += ascii.Length + 2;
    }

    /// <summary>Writes the text of a CID, or <c>null</c> if it is undefined.</summary>
    public void Cid(in Cid cid) => Cid(cid.Bytes);

    /// <summary>Writes the text of a CID in binary form, or <c>null</c> if it is empty. Lists contain hundreds of thousands of them.</summary>
    public void Cid(scoped ReadOnlySpan<byte> cid)
    {
        if (cid.IsEmpty)
        {
            Null();
            return;
        }

        if (cid is [0x12, 0x20, ..] && cid.Length == 34)
        {
            AsciiString(Base58.Encode(cid));
            return;
        }

        // Version 1: multibase with the prefix of base32.
        var length = 1 + (cid.Length * 8 + 4) / 5;
        var room = GetSpan(length + 2);
        room[0] = (byte)'"';
        room[1] = (byte)'b';
        WriteBase32(cid, room[2..]);
        room[length + 1] = (byte)'"';
        _used += length + 2;
    }

    /// <summary>Writes the text of a peer ID, or an empty string if it is undefined.</summary>
    public void PeerId(in PeerId peer) => PeerId(peer.Bytes);

    /// <summary>Writes the text of a peer ID in binary form, or an empty string if the bytes are not a peer ID.</summary>
    public void PeerId(scoped ReadOnlySpan<byte> peer) => PlainString(PeerIdTextCache.GetText(peer));

    public void Time(in GoTime time)
    {
        var room = GetSpan(GoTime.MaxTextLength + 2);
        room[0] = (byte)'"';
        time.TryFormat(room[1..], out var length);
        room[length + 1] = (byte)'"';
        _used += length + 2;
    }

    public void PeerIds(IReadOnlyList<PeerId>? peers)
    {
        if (peers is null)
        {
            Null();
            return;
        }

        Raw((byte)'[');
        for (var i = 0; i < peers.Count; i++)
        {
            if (i > 0)
                Raw((byte)',');
            PeerId(peers[i]);
        }

        Raw((byte)']');
    }

    public void Multiaddrs(IReadOnlyList<Multiaddr>? addresses)
    {
        if (addresses is null)
        {
            Null();
            return;
        }

        Raw((byte)'[');
        for (var i = 0; i < addresses.Count; i++)
        {
            if (i > 0)
                Raw((byte)',');
            String(addresses[i].ToString());
        }

        Raw((byte)']');
    }

    public void Strings(IReadOnlyList<string>? texts)
    {
        if (texts is null)
        {
            Null();
            return;
        }

        Raw((byte)'[');
        for (var i = 0; i < texts.Count; i++)
        {
            if (i > 0)
                Raw((byte)',');
            String(texts[i]);
        }

        Raw((byte)']');
    }

    public void Map(Metadata? map)
    {
        if (map is null)
        {
            Null();
            return;
        }

        Raw((byte)'{');
        var first = true;
        foreach (ref readonly var entry in map.Entries)
        {
            if (!first)
                Raw((byte)',');
            first = false;
            String(entry.Key);
            Raw((byte)':');
            String(entry.Value);
        }

        Raw((byte)'}');
    }

    private static void WriteBase32(scoped ReadOnlySpan<byte> bytes, Span<byte> text)
    {
        var digits = "abcdefghijklmnopqrstuvwxyz234567"u8;
        var at = 0;
        while (bytes.Length >= 5)
        {
            var group = (ulong)bytes[0] << 32 | (ulong)bytes[1] << 24 | (ulong)bytes[2] << 16 | (ulong)bytes[3] << 8 | bytes[4];
            for (var shift = 35; shift >= 0; shift -= 5)
                text[at++] = digits[(int)(group >> shift) & 31];
            bytes = bytes[5..];
        }

        int rest = 0, bits = 0;
        foreach (var octet in bytes)
        {
            rest = rest << 8 | octet;
            bits += 8;
            for (; bits >= 5; bits -= 5)
                text[at++] = digits[rest >> (bits - 5) & 31];
        }

        if (bits > 0)
            text[at] = digits[rest << (5 - bits) & 31];
    }

    private void AsciiString(string text)
    {
        var room = GetSpan(text.Length + 2);
        room[0] = (byte)'"';
        Ascii.FromUtf16(text, room[1..], out var written);
        room[written + 1] = (byte)'"';
        _used += written + 2;
    }

    private int Escape(scoped ReadOnlySpan<char> text)
    {
        var c = text[0];
        switch (c)
        {
            case '"': Raw("\\\""u8); return 1;
            case '\\': Raw("\\\\"u8); return 1;
            case '\b': Raw("\\b"u8); return 1;
            case '\f': Raw("\\f"u8); return 1;
            case '\n': Raw("\\n"u8); return 1;
            case '\r': Raw("\\r"u8); return 1;
            case '\t': Raw("\\t"u8); return 1;
            case < ' ' or '<' or '>' or '&' or '\u2028' or '\u2029':
                Raw("\\u"u8);
                ((int)c).TryFormat(GetSpan(4), out var written, "x4", CultureInfo.InvariantCulture);
                _used += written;
                return 1;
        }

        // Take all non-ASCII characters up to the next one that may need an escape.
        var end = 1;
        while (end < text.Length && end < Chunk / 3 && text[end] >= 0x80 && text[end] is not ('\u2028' or '\u2029'))
            end++;
        if (end < text.Length && end > 1 && char.IsHighSurrogate(text[end - 1]))
            end--;
        Utf8.FromUtf16(text[..end], GetSpan(end * 3), out var read, out var bytes, replaceInvalidSequences: true, isFinalBlock: true);
        _used += bytes;
        return read;
    }

    private Span<byte> GetSpan(int size)
    {
        if (_buffer.Length - _used < size)
        {
            _output.Advance(_used);
            _buffer = _output.GetSpan(Math.Max(size, Chunk));
            _used = 0;
        }

        return _buffer[_used..];
    }
}
