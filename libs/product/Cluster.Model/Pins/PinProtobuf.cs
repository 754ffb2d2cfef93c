using System.Buffers;
using System.Text;
using Ipld;
using Libp2p;

namespace Cluster.Model;

/// <summary>
/// Serializes pins in the format that v1.1.6 replicates. It is deterministic: all peers write the same bytes for the same pin. User
/// allocations and the mode are not stored, and times are truncated to seconds.
/// </summary>
public static class PinProtobuf
{
    private const string Malformed = "proto: cannot parse invalid wire-format data";

    // v1.1.6 skips these fields. Fields 100, 104, 108 and 109 belong to the CRDT store.
    private const int LeavingPeersField = 101;
    private const int HasUserAllocationsField = 102;
    private const int AuthorField = 103;
    private const int FirstTimestampField = 105;
    private const int AncestryField = 106;
    private const int ReplacedPeersField = 107;

    /// <summary>Writes <paramref name="pin"/> to <paramref name="output"/>.</summary>
    public static void Write(IBufferWriter<byte> output, Pin pin)
    {
        ArgumentNullException.ThrowIfNull(output);
        ArgumentNullException.ThrowIfNull(pin);
        var size = Size(pin);
        var fields = new ProtobufWriter(output.GetSpan(size));
        Fields(ref fields, pin);
        output.Advance(fields.Length);
    }

    /// <summary>Returns the serialized <paramref name="pin"/>.</summary>
    public static byte[] ToBytes(Pin pin)
    {
        ArgumentNullException.ThrowIfNull(pin);
        var bytes = new byte[Size(pin)];
        var fields = new ProtobufWriter(bytes);
        Fields(ref fields, pin);
        return bytes;
    }

    /// <summary>Returns the number of bytes that <see cref="Write"/> writes.</summary>
    public static int Size(Pin pin)
    {
        ArgumentNullException.ThrowIfNull(pin);
        var fields = new ProtobufWriter(default, counting: true);
        Fields(ref fields, pin);
        return fields.Length;
    }

    /// <exception cref="FormatException">The bytes are not a pin; the text is that of v1.1.6.</exception>
    public static Pin Parse(ReadOnlySpan<byte> bytes) =>
        TryParse(bytes, out var pin, out var error) ? pin! : throw new FormatException(error);

    /// <summary>
    /// Reads a serialized pin. Unknown fields are skipped, and an invalid CID becomes undefined. An invalid allocation or origin is an
    /// error.
    /// </summary>
    public static bool TryParse(ReadOnlySpan<byte> bytes, out Pin? pin, out string error)
    {
        try
        {
            return TryRead(bytes, out pin, out error);
        }
        catch (FormatException)
        {
            (pin, error) = (null, Malformed);
            return false;
        }
    }

    private static bool TryRead(ReadOnlySpan<byte> bytes, out Pin? pin, out string error)
    {
        pin = null;
        var allocations = new List<PeerId>();
        ReadOnlySpan<byte> cid = default, reference = default, ancestry = default;
        ulong type = 0, timestamp = 0, firstTimestamp = 0;
        var depth = 0;
        var options = new OptionFields();
        string? badAllocation = null;
        List<PeerId>? leaving = null, replaced = null;
        var hasUserAllocations = false;
        var author = string.Empty;

        var reader = new ProtobufReader(bytes);
        while (reader.Next())
        {
            switch (reader.Field, reader.WireType)
            {
                case (1, 2): cid = reader.Content; break;
                case (2, 0): type = reader.Number; break;
                case (3, 2):
                    if (GoAddressParser.TryReadPeerId(reader.Content, out var peer, out var reason))
                        allocations.Add(peer);
                    else
                        badAllocation ??= reason;
                    break;
                case (4, 0): depth = reader.Signed; break;
                case (5, 2): reference = reader.Content; break;
                case (6, 2): options.Read(reader.Content); break;
                case (7, 0): timestamp = reader.Number; break;
                case (LeavingPeersField, 2) when GoAddressParser.TryReadPeerId(reader.Content, out var leavingPeer, out _):
                    (leaving ??= []).Add(leavingPeer);
                    break;
                case (ReplacedPeersField, 2) when GoAddressParser.TryReadPeerId(reader.Content, out var replacedPeer, out _):
                    (replaced ??= []).Add(replacedPeer);
                    break;
                case (HasUserAllocationsField, 0): hasUserAllocations = reader.Number != 0; break;
                case (AuthorField, 2): author = Encoding.UTF8.GetString(reader.Content); break;
                case (FirstTimestampField, 0): firstTimestamp = reader.Number; break;
                case (AncestryField, 2): ancestry = reader.Content; break;
            }
        }

        error = badAllocation ?? options.Error ?? string.Empty;
        if (error.Length > 0)
            return false;

        pin = new Pin
        {
            Cid = ReadCid(cid),
            Type = PinTypes.FromStoredIndex(type),
            Allocations = allocations,
            LeavingPeers = leaving?.ToArray() ?? [],
            ReplacedPeers = replaced?.ToArray() ?? [],
            HasUserAllocations = hasUserAllocations,
            Author = author,
            MaxDepth = depth,
            Reference = ReadCid(reference),
            Timestamp = ReadTime(timestamp),
            FirstTimestamp = ReadTime(firstTimestamp),
            Ancestry = ancestry.IsEmpty ? null : PinAncestry.Read(ancestry),
            Options = options.ToOptions(PinDepth.ToMode(depth)),
        };
        return true;
    }

    private static Cid ReadCid(ReadOnlySpan<byte> bytes) => !bytes.IsEmpty && Cid.TryFromBytes(bytes, out var cid, out _) ? cid : default;

    private static GoTime ReadTime(ulong seconds) => seconds == 0 ? GoTime.Zero : GoTime.FromUnix(unchecked((long)seconds));

    private static void Fields(ref ProtobufWriter fields, Pin pin)
    {
        fields.Bytes(1, pin.Cid.Bytes);
        fields.Varint(2, (ulong)pin.Type.ToStoredIndex());
        if (pin.Allocations is not null)
        {
            for (var i = 0; i < pin.Allocations.Count; i++)
                fields.BytesAlways(3, pin.Allocations[i].Bytes);
        }

        fields.Signed(4, pin.MaxDepth);
        fields.Bytes(5, pin.Reference.Bytes);

        var inner = new ProtobufWriter(default, counting: true);
        OptionsOf(ref inner, pin.Options);
        fields.Header(6, inner.Length);
        OptionsOf(ref fields, pin.Options);

        fields.Varint(7, pin.Timestamp.IsZero ? 0 : unchecked((ulong)pin.Timestamp.UnixSeconds));
        for (var i = 0; i < pin.LeavingPeers.Count; i++)
            fields.BytesAlways(LeavingPeersField, pin.LeavingPeers[i].Bytes);
        fields.Varint(HasUserAllocationsField, pin.HasUserAllocations ? 1UL : 0);
        fields.Text(AuthorField, pin.Author);
        fields.Varint(FirstTimestampField, pin.FirstTimestamp.IsZero ? 0 : unchecked((ulong)pin.FirstTimestamp.UnixSeconds));
        fields.Bytes(AncestryField, pin.Ancestry?.ToBytes());
        for (var i = 0; i < pin.ReplacedPeers.Count; i++)
            fields.BytesAlways(ReplacedPeersField, pin.ReplacedPeers[i].Bytes);
    }

    private static void OptionsOf(ref ProtobufWriter fields, PinOptions options)
    {
        fields.Signed(1, options.Replication.Minimum);
        fields.Signed(2, options.Replication.Maximum);
        fields.Text(3, options.Name);
        fields.Varint(4, options.ShardSize);
        fields.Bytes(7, options.PinUpdate.Bytes);
        fields.Varint(8, options.ExpireAt.IsZero ? 0 : unchecked((ulong)options.ExpireAt.UnixSeconds));
        if (options.Origins is not null)
        {
            for (var i = 0; i < options.Origins.Count; i++)
                fields.BytesAlways(9, options.Origins[i].Bytes);
        }

        if (options.Metadata is null)
            return;
        foreach (ref readonly var entry in options.Metadata.Entries)
        {
            var inner = new ProtobufWriter(default, counting: true);
            inner.Text(1, entry.Key);
            inner.Text(2, entry.Value);
            fields.Header(10, inner.Length);
            fields.Text(1, entry.Key);
            fields.Text(2, entry.Value);
        }
    }

    private ref struct OptionFields
    {
        private ReplicationFactors _factors;
        private string _name;
        private ulong _shardSize;
        private ulong _expireAt;
        private ReadOnlySpan<byte> _pinUpdate;
        private List<Multiaddr>? _origins;
        private List<KeyValuePair<string, string>>? _oldMetadata;
        private List<KeyValuePair<string, string>>? _metadata;

        /// <summary>Error of an invalid origin, or null.</summary>
        public string? Error { get; private set; }

        public void Read(ReadOnlySpan<byte> bytes)
        {
            var reader = new ProtobufReader(bytes);
            while (reader.Next())
            {
                switch (reader.Field, reader.WireType)
                {
                    case (1, 0): _factors = _factors with { Minimum = reader.Signed }; break;
                    case (2, 0): _factors = _factors with { Maximum = reader.Signed }; break;
                    case (3, 2): _name = Encoding.UTF8.GetString(reader.Content); break;
                    case (4, 0): _shardSize = reader.Number; break;
                    case (6, 2): (_oldMetadata ??= []).Add(ReadEntry(reader.Content)); break;
                    case (7, 2): _pinUpdate = reader.Content; break;
                    case (8, 0): _expireAt = reader.Number; break;
                    case (9, 2):
                        if (GoAddressParser.TryReadMultiaddr(reader.Content, out var origin, out var reason))
                            (_origins ??= []).Add(origin);
                        else
                            Error ??= reason;
                        break;
                    case (10, 2): (_metadata ??= []).Add(ReadEntry(reader.Content)); break;
                }
            }
        }

        public readonly PinOptions ToOptions(PinMode mode) => new()
        {
            Replication = _factors,
            Name = _name ?? string.Empty,
            Mode = mode,
            ShardSize = _shardSize,
            ExpireAt = ReadTime(_expireAt),
            PinUpdate = ReadCid(_pinUpdate),
            Origins = _origins is null ? [] : _origins,
            // The sorted list replaced a map. If both exist, the list is used.
            Metadata = _oldMetadata is null && _metadata is null
                ? null
                : Cluster.Model.Metadata.From((_oldMetadata ?? []).Concat(_metadata ?? [])),
        };

        private static KeyValuePair<string, string> ReadEntry(ReadOnlySpan<byte> bytes)
        {
            string key = string.Empty, value = string.Empty;
            var reader = new ProtobufReader(bytes);
            while (reader.Next())
            {
                switch (reader.Field, reader.WireType)
                {
                    case (1, 2): key = Encoding.UTF8.GetString(reader.Content); break;
                    case (2, 2): value = Encoding.UTF8.GetString(reader.Content); break;
                }
            }

            return new(key, value);
        }
    }
}
