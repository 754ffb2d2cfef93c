using System.Buffers.Binary;
using System.Text;
using Ipld;

namespace Cluster.Pinset.Keys;

/// <summary>
/// Keys of the pinset in the database. The first byte is 0x0F for what describes the state, 0x10 or 0x11 for the two generations
/// that a replacement of the whole state switches between; the second byte is one of the kinds below. 0x20 and 0x21 are for what
/// a generation follows from (the CRDT's DAG) and goes with it. Other parts of a peer (a Raft log, jobs) use first bytes from 0x30.
/// </summary>
internal static class StateKeys
{
    internal const byte Generation0 = 0x10;

    /// <summary>First byte of what belongs to generation 0 and is written by others.</summary>
    internal const byte FirstDagKeyPrefix = 0x20;

    /// <summary>cid → sequence (8 bytes, little-endian), record.</summary>
    internal const byte Pins = (byte)'p';

    /// <summary>sequence → cid of the pin that was put then and has not changed since, or see <see cref="FirstPuts"/>.</summary>
    internal const byte Puts = (byte)'u';

    /// <summary>cid → sequence (8 bytes, big-endian) of an earlier entry in <see cref="Puts"/> that was kept for an update.</summary>
    internal const byte FirstPuts = (byte)'U';

    /// <summary>number → cid of a pin whose removal from the replicated set waits for older nodes.</summary>
    internal const byte DeferredRemovals = (byte)'D';

    /// <summary>sequence → record of the pin that was removed then.</summary>
    internal const byte Removals = (byte)'r';

    /// <summary>name (see <see cref="KeyBuilder.AddPinName"/>), cid → nothing.</summary>
    internal const byte ByName = (byte)'O';

    /// <summary>expiry, cid → nothing.</summary>
    internal const byte ByExpiry = (byte)'e';

    /// <summary>length of a peer id, peer id, cid → nothing.</summary>
    internal const byte ByAllocation = (byte)'a';

    /// <summary>cid of a pin with leaving peers → nothing.</summary>
    internal const byte Moving = (byte)'m';

    /// <summary>type, cid → nothing; data pins are the rule and have no entry.</summary>
    internal const byte ByType = (byte)'t';

    /// <summary>timestamp, cid → nothing.</summary>
    internal const byte ByCreation = (byte)'c';

    /// <summary>Bytes of a name that are part of a key; the record decides about longer ones.</summary>
    internal const int MaxNameBytes = 256;

    /// <summary>The totals, see <see cref="StateMetadata"/>.</summary>
    internal static ReadOnlySpan<byte> Totals => [0x0F, (byte)'m'];

    /// <summary>See <see cref="Changes.RunHistory"/>.</summary>
    internal static ReadOnlySpan<byte> Runs => [0x0F, (byte)'r'];

    /// <summary>See <see cref="Changes.UnpinProgress"/>.</summary>
    internal static ReadOnlySpan<byte> UnpinsConfirmed => [0x0F, (byte)'u'];

    /// <summary>Prefix of: cid → ticks of its last removal (8 bytes, big-endian), record.</summary>
    internal static ReadOnlySpan<byte> History => [0x0F, (byte)'h'];

    /// <summary>Prefix of: ticks of a removal, cid → nothing.</summary>
    internal static ReadOnlySpan<byte> HistoryByTime => [0x0F, (byte)'H'];

    /// <summary>Prefix of: length of a CID (2 bytes), CID, id of a request for it → ticks of its removal (8 bytes, big-endian), record.</summary>
    internal static ReadOnlySpan<byte> RequestHistory => [0x0F, (byte)'q'];

    /// <summary>Prefix of: ticks of the removal of a request, its key in <see cref="RequestHistory"/> → nothing.</summary>
    internal static ReadOnlySpan<byte> RequestHistoryByTime => [0x0F, (byte)'Q'];

    /// <summary>Fingerprint of the data of v1.1.6 that was taken over.</summary>
    internal static ReadOnlySpan<byte> TakenOver => [0x0F, (byte)'t'];

    /// <summary>See <see cref="Takeover.TakeoverRecord"/>.</summary>
    internal static ReadOnlySpan<byte> TakenOverDag => [0x0F, (byte)'T'];
}

/// <summary>Builds keys in a buffer that is used again and again. One instance per writer or reader.</summary>
internal sealed class KeyBuilder
{
    private byte[] _buffer = new byte[512];
    private int _length;

    internal ReadOnlySpan<byte> Span => _buffer.AsSpan(0, _length);

    internal KeyBuilder Begin(byte generation, byte kind)
    {
        _buffer[0] = (byte)(StateKeys.Generation0 + generation);
        _buffer[1] = kind;
        _length = 2;
        return this;
    }

    internal KeyBuilder Add(ReadOnlySpan<byte> bytes)
    {
        if (_length + bytes.Length > _buffer.Length)
            Array.Resize(ref _buffer, Math.Max(_buffer.Length * 2, _length + bytes.Length));
        bytes.CopyTo(_buffer.AsSpan(_length));
        _length += bytes.Length;
        return this;
    }

    internal KeyBuilder Add(byte octet) => Add([octet]);

    internal KeyBuilder AddNumber(ulong number)
    {
        Span<byte> bytes = stackalloc byte[8];
        BinaryPrimitives.WriteUInt64BigEndian(bytes, number);
        return Add(bytes);
    }

    /// <summary>Unix seconds, with the sign turned so that they sort.</summary>
    internal KeyBuilder AddTime(long seconds) => AddNumber(unchecked((ulong)seconds) ^ (1UL << 63));

    /// <summary>A name with its end mark: no name is a prefix of another one's key, whatever bytes it has.</summary>
    internal KeyBuilder AddName(ReadOnlySpan<byte> name)
    {
        foreach (var octet in name[..Math.Min(name.Length, StateKeys.MaxNameBytes)])
        {
            Add(octet);
            if (octet == 0)
                Add(0xFF);
        }

        return Add([0, 1]);
    }

    /// <summary>The sort key of a name, and then the name itself if it differs, so that equal names follow each other.</summary>
    internal KeyBuilder AddPinName(ReadOnlySpan<byte> name)
    {
        if (!name.ContainsAnyInRange((byte)'A', (byte)'Z') && Ascii.IsValid(name))
            return AddName(name).AddName([]);
        var sortKey = Encoding.UTF8.GetBytes(SimilarNames.GetSortKey(Encoding.UTF8.GetString(name)));
        return AddName(sortKey).AddName(name.SequenceEqual(sortKey) ? [] : name);
    }

    internal KeyBuilder AddPeer(ReadOnlySpan<byte> peer) => Add((byte)peer.Length).Add(peer);
}
