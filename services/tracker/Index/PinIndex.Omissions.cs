using System.Buffers.Binary;
using Cluster.Tracker.Operations;

namespace Cluster.Tracker.Index;

public sealed partial class PinIndex
{
    private Omissions _omissions;

    /// <inheritdoc/>
    public Omissions Omissions
    {
        get => _omissions;
        set
        {
            if (value == _omissions)
                return;
            Span<byte> bytes = stackalloc byte[1 + sizeof(ulong)];
            bytes[0] = value.HasAny ? (byte)1 : (byte)0;
            BinaryPrimitives.WriteUInt64LittleEndian(bytes[1..], value.UncheckedFrom ?? 0);
            _batch.Put(OmissionsKey, value.UncheckedFrom is null ? bytes[..1] : bytes);
            _omissions = value;
            _dirty = true;
        }
    }

    private static ReadOnlySpan<byte> OmissionsKey => "momissions"u8;

    private Omissions ReadOmissions() => _database.GetBytes(OmissionsKey) is { } bytes
        ? new Omissions(bytes[0] != 0, bytes.Length > 1 ? BinaryPrimitives.ReadUInt64LittleEndian(bytes.AsSpan(1)) : null)
        : default;
}
