using Cluster.Model;
using Cluster.Model.PinningService;
using Libp2p;

namespace Cluster.Pinset.Records;

/// <summary>The fields of a record by which pins are found, without decoding the rest or allocating.</summary>
public readonly ref struct PinRecordView
{
    private readonly ReadOnlySpan<byte> _record;
    private readonly ReadOnlySpan<byte> _options;

    /// <summary>Parses a record.</summary>
    public PinRecordView(ReadOnlySpan<byte> record)
    {
        _record = record;
        Type = PinType.Bad;
        ReadOnlySpan<byte> options = default;
        var reader = new ProtobufReader(record, PinRecord.Name);
        while (reader.Next())
        {
            switch (reader.Field)
            {
                case 1: Cid = reader.Content; break;
                case 2: Type = PinTypes.FromStoredIndex(reader.Number); break;
                case 3: HasAllocations = true; break;
                case 4: MaxDepth = reader.Signed; break;
                case 6: Created = PinRecord.ReadTime(reader.Content).UnixSeconds; break;
                case 7: options = reader.Content; break;
                case 8: HasLeavingPeers = true; break;
                case 9: HasUserAllocations = reader.Number != 0; break;
                case 15: HasReplacedPeers = true; break;
            }
        }

        _options = options;
        reader = new ProtobufReader(options, PinRecord.Name);
        int minimum = 0, maximum = 0;
        while (reader.Next())
        {
            switch (reader.Field)
            {
                case 1: minimum = reader.Signed; break;
                case 2: maximum = reader.Signed; break;
                case 3: Name = reader.Content; break;
                case 7:
                    HasExpiry = true;
                    ExpireAt = PinRecord.ReadTime(reader.Content).UnixSeconds;
                    break;
                case 9: IsUpdate = !reader.Content.IsEmpty; break;
            }
        }

        Replication = new ReplicationFactors(minimum, maximum);
    }

    /// <summary>The CID in binary.</summary>
    public ReadOnlySpan<byte> Cid { get; }

    /// <summary>Type of the pin.</summary>
    public PinType Type { get; }

    /// <summary>-1 recursive, 0 direct, else levels.</summary>
    public int MaxDepth { get; }

    /// <summary>Both factors.</summary>
    public ReplicationFactors Replication { get; }

    /// <summary>The name in UTF-8.</summary>
    public ReadOnlySpan<byte> Name { get; }

    /// <summary>Unix seconds of the timestamp; 0 when it is unset.</summary>
    public long Created { get; }

    /// <summary>Whether an expiry is set.</summary>
    public bool HasExpiry { get; }

    /// <summary>Unix seconds of the expiry.</summary>
    public long ExpireAt { get; }

    /// <summary>Whether the pin names an older version of its content.</summary>
    public bool IsUpdate { get; }

    /// <summary>Whether any peer is named.</summary>
    public bool HasAllocations { get; }

    /// <summary>Whether a move is in progress.</summary>
    public bool HasLeavingPeers { get; }

    /// <summary>Whether a repair has replaced holders that were away.</summary>
    public bool HasReplacedPeers { get; }

    /// <summary>Whether a user chose the allocations.</summary>
    public bool HasUserAllocations { get; }

    /// <summary>The named peers in binary, one after another.</summary>
    public AllocationEnumerator Allocations => new(_record);

    /// <summary>Whether the pin is allocated to a peer: explicitly, or to all peers. Meta pins are allocated to none.</summary>
    public bool ShouldBePinnedBy(in PeerId peer) =>
        Type != PinType.Meta && (Replication.IsAllPeers || (HasAllocations && IsAllocatedTo(peer)));

    /// <summary>Returns whether a record has the mark of an <see cref="UploadPiece"/>, nearly always without decoding it.</summary>
    public static bool IsPiece(ReadOnlySpan<byte> record) =>
        UploadPiece.MayBeIn(record) && UploadPiece.IsPiece(PinRecord.Read(record).Options.Metadata);

    /// <summary>Returns whether an entry of the metadata passes a test, which gets its key and its value in UTF-8.</summary>
    public bool HasEntry(Func<ReadOnlySpan<byte>, ReadOnlySpan<byte>, bool> test)
    {
        var options = new ProtobufReader(_options, PinRecord.Name);
        while (options.Next())
        {
            if (options.Field != 8)
                continue;
            ReadOnlySpan<byte> key = default;
            ReadOnlySpan<byte> value = default;
            var entry = new ProtobufReader(options.Content, PinRecord.Name);
            while (entry.Next())
            {
                if (entry.Field == 1)
                    key = entry.Content;
                else if (entry.Field == 2)
                    value = entry.Content;
            }

            if (test(key, value))
                return true;
        }

        return false;
    }

    /// <summary>Whether a peer is named.</summary>
    public bool IsAllocatedTo(in PeerId peer) => Names(peer.Bytes);

    /// <summary>Returns whether a holder of an earlier record, which may be empty, is no longer certain to be one.</summary>
    /// <remarks>A pin on all peers names no holder, and one that has died drops out of it.</remarks>
    public bool DropsHolderOf(ReadOnlySpan<byte> earlier)
    {
        foreach (var allocation in new AllocationEnumerator(earlier))
        {
            if (Replication.IsAllPeers ? !WasOnAllPeers(earlier) : !Names(allocation))
                return true;
        }

        return !Replication.IsAllPeers && WasOnAllPeers(earlier);

        static bool WasOnAllPeers(ReadOnlySpan<byte> record) => !record.IsEmpty && new PinRecordView(record).Replication.IsAllPeers;
    }

    /// <summary>Returns whether the record names a holder that an earlier one does not name. It is false if that is empty.</summary>
    public bool AddsHolderTo(ReadOnlySpan<byte> earlier)
    {
        if (earlier.IsEmpty)
            return false;
        var before = new PinRecordView(earlier);
        foreach (var allocation in Allocations)
        {
            if (!before.Names(allocation))
                return true;
        }

        return false;
    }

    /// <summary>Whether a move in progress is to take the pin off a peer.</summary>
    public bool IsLeaving(in PeerId peer)
    {
        var reader = new ProtobufReader(_record, PinRecord.Name);
        while (HasLeavingPeers && reader.Next())
        {
            if (reader.Field == 8 && reader.Content.SequenceEqual(peer.Bytes))
                return true;
        }

        return false;
    }

    private bool Names(scoped ReadOnlySpan<byte> peer)
    {
        foreach (var allocation in Allocations)
        {
            if (allocation.SequenceEqual(peer))
                return true;
        }

        return false;
    }

    /// <summary>Walks the named peers.</summary>
    public ref struct AllocationEnumerator
    {
        private ProtobufReader _reader;

        internal AllocationEnumerator(ReadOnlySpan<byte> record) => _reader = new ProtobufReader(record, PinRecord.Name);

        /// <summary>The present peer id in binary.</summary>
        public readonly ReadOnlySpan<byte> Current => _reader.Content;

        /// <summary>For <c>foreach</c>.</summary>
        public readonly AllocationEnumerator GetEnumerator() => this;

        /// <summary>Moves to the next peer.</summary>
        public bool MoveNext()
        {
            while (_reader.Next())
            {
                if (_reader.Field == 3)
                    return true;
                if (_reader.Field > 3)
                    return false;
            }

            return false;
        }
    }
}
