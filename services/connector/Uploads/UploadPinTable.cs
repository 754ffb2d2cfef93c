using System.Buffers.Binary;
using System.Security.Cryptography;
using System.Text.Json;
using Ipld;
using Microsoft.Win32.SafeHandles;

namespace Cluster.Connector.Uploads;

/// <summary>
/// A file of fixed-size slots for journal entries that usually live for milliseconds. Adding or removing one overwrites a slot in place,
/// which costs far less than creating and deleting a file, and gives the next sync of the file system no directory to commit.
/// Not thread-safe.
/// </summary>
/// <remarks>
/// A slot is all zeros if it is free. Otherwise it has the first 8 bytes of the entry's SHA-256 hash, the entry's length in two bytes
/// (little-endian), and the entry. A damaged slot therefore costs only its own entry.
/// </remarks>
internal sealed class UploadPinTable(string file, ILogger logger) : IDisposable
{
    /// <summary>Size of a slot, which is one sector of a disk.</summary>
    internal const int SlotBytes = 512;

    /// <summary>Maximum number of slots.</summary>
    internal const int MaxSlots = 4096;

    private const int HashBytes = 8;
    private const int HeaderBytes = HashBytes + sizeof(ushort);

    private readonly Dictionary<(Cid Pin, Cid Root), int> _slots = [];
    private readonly Stack<int> _free = new();
    private SafeFileHandle? _handle;
    private int _length;

    /// <summary>Reads all entries, except damaged ones. Call it once, before any change.</summary>
    public List<UploadPin> ReadAll()
    {
        var entries = new List<UploadPin>();
        var bytes = ReadFile();
        _length = Math.Min(bytes.Length / SlotBytes, MaxSlots);
        for (var slot = _length - 1; slot >= 0; slot--)
        {
            if (Read(bytes.AsSpan(slot * SlotBytes, SlotBytes)) is { } entry && _slots.TryAdd((entry.Pin, entry.Root), slot))
                entries.Add(entry);
            else
                _free.Push(slot);
        }

        return entries;
    }

    /// <summary>Writes a new entry. Returns false if it is too long, or all slots are taken.</summary>
    public bool TryAdd(UploadPin entry)
    {
        var json = UploadPinCodec.Encode(entry);
        if (HeaderBytes + json.Length > SlotBytes || _slots.Count == MaxSlots)
            return false;
        Write(_slots[(entry.Pin, entry.Root)] = _free.TryPop(out var slot) ? slot : _length++, json);
        return true;
    }

    /// <summary>Clears the slot of an entry. Returns false if it has none.</summary>
    public bool TryRemove(UploadPin entry)
    {
        if (!_slots.Remove((entry.Pin, entry.Root), out var slot))
            return false;
        _free.Push(slot);
        Write(slot, []);
        return true;
    }

    /// <inheritdoc/>
    public void Dispose() => _handle?.Dispose();

    private void Write(int slot, ReadOnlySpan<byte> json)
    {
        Span<byte> bytes = stackalloc byte[SlotBytes];
        bytes.Clear();
        if (!json.IsEmpty)
        {
            SHA256.HashData(json).AsSpan(0, HashBytes).CopyTo(bytes);
            BinaryPrimitives.WriteUInt16LittleEndian(bytes[HashBytes..], (ushort)json.Length);
            json.CopyTo(bytes[HeaderBytes..]);
        }

        if (_handle is null)
        {
            Directory.CreateDirectory(Path.GetDirectoryName(file)!);
            _handle = File.OpenHandle(file, FileMode.OpenOrCreate, FileAccess.Write, FileShare.ReadWrite);
        }

        RandomAccess.Write(_handle, bytes, (long)slot * SlotBytes);
    }

    private byte[] ReadFile()
    {
        try
        {
            return File.Exists(file) ? File.ReadAllBytes(file) : [];
        }
        catch (Exception error) when (error is IOException or UnauthorizedAccessException)
        {
            ConnectorLog.JournalNotRead(logger, file, error.Message);
            return [];
        }
    }

    private UploadPin? Read(ReadOnlySpan<byte> slot)
    {
        if (!slot.ContainsAnyExcept((byte)0))
            return null;
        try
        {
            var json = slot[HeaderBytes..Math.Min(HeaderBytes + BinaryPrimitives.ReadUInt16LittleEndian(slot[HashBytes..]), SlotBytes)];
            return SHA256.HashData(json).AsSpan().StartsWith(slot[..HashBytes])
                ? UploadPinCodec.Decode(json)
                : throw new FormatException("its hash does not match");
        }
        catch (Exception error) when (error is JsonException or FormatException)
        {
            ConnectorLog.JournalSlotNotRead(logger, file, error.Message);
            return null;
        }
    }
}
