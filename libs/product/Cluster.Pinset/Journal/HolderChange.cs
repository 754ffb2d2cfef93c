using Cluster.Model;
using Cluster.Pinset.Records;
using Libp2p;

namespace Cluster.Pinset.Journal;

/// <summary>
/// The peers of a <see cref="JournalKind.Moved"/> entry, which the new record alone does not show. They are further fields of the entry's
/// record.
/// </summary>
/// <param name="Sources">The holders that begin to leave, or that have gone.</param>
/// <param name="Targets">The new holders.</param>
public sealed record HolderChange(IReadOnlyList<PeerId> Sources, IReadOnlyList<PeerId> Targets)
{
    private const int SourceField = 100;
    private const int TargetField = 101;

    /// <summary>A tag and a length.</summary>
    private const int MaxHeaderBytes = 4;

    /// <summary>Reads the peers from the body of an entry. One of an earlier release names none.</summary>
    public static HolderChange Read(ReadOnlySpan<byte> body)
    {
        List<PeerId> sources = [], targets = [];
        for (var reader = new ProtobufReader(body); reader.Next();)
        {
            if (reader.Field is SourceField or TargetField)
                (reader.Field == SourceField ? sources : targets).Add(PeerId.FromBytes(reader.Content));
        }

        return new(sources, targets);
    }

    /// <summary>Returns the body of the entry for a change of allocations.</summary>
    internal static byte[] CreateBody(ReadOnlySpan<byte> old, ReadOnlySpan<byte> record)
    {
        var before = PinRecord.Read(old);
        var after = PinRecord.Read(record);
        PeerId[] sources = [.. before.Allocations!.Except(after.Allocations!).Union(after.LeavingPeers.Intersect(ListStaying(before)))];

        // A peer without a majority adds its temporary copies as leaving ones.
        PeerId[] targets = [.. after.Allocations!.Except(before.Allocations!).Union(ListStaying(after).Intersect(before.LeavingPeers))];
        var fields = new byte[sources.Concat(targets).Sum(static peer => MaxHeaderBytes + peer.Bytes.Length)];
        var writer = new ProtobufWriter(fields);
        foreach (var peer in sources)
            writer.Bytes(SourceField, peer.Bytes);
        foreach (var peer in targets)
            writer.Bytes(TargetField, peer.Bytes);
        return [.. record, .. fields.AsSpan(0, writer.Length)];
    }

    private static IEnumerable<PeerId> ListStaying(Pin pin) => pin.Allocations!.Except(pin.LeavingPeers);
}
