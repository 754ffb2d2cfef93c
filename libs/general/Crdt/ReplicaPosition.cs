using System.Buffers.Binary;
using Crdt.States;

namespace Crdt;

/// <summary>
/// The merged nodes of a replica: all below its heads, down to the missing blocks. The format is the length of the first list (4 bytes,
/// little-endian), then heads and missing blocks, each as a <see cref="HeadsBroadcast"/>.
/// </summary>
public static class ReplicaPosition
{
    /// <summary>Returns a position that includes all that was committed before the call. The store may be written meanwhile.</summary>
    public static byte[] Read(ICrdtTransaction store)
    {
        // A root with a parent is left out, because a newer node stands for it. If its ancestor is lost, it remains a root long after
        // other replicas have deleted its block, and they could not tell that they have merged it.
        var hasParent = store.Scan(CrdtKeys.Roots.ToArray())
            .ToLookup(static row => PendingRoot.Parse(row.Value).HasParent, static row => CrdtKeys.Id(row.Key));

        // A root may become a head between two scans, and a head may be covered by a root.
        var heads = HeadsBroadcast.Encode(
            [.. hasParent[false].Union(Scan(store, CrdtKeys.Heads)).Union(Scan(store, CrdtKeys.Roots).Except(hasParent[true]))]);
        return FromHeads(heads, ReadMissing(store));
    }

    /// <summary>Returns the position of a replica that has these heads and lacks these blocks, both given as broadcasts.</summary>
    public static byte[] FromHeads(ReadOnlySpan<byte> heads, ReadOnlySpan<byte> missing = default)
    {
        byte[] position = [0, 0, 0, 0, .. heads, .. missing];
        BinaryPrimitives.WriteInt32LittleEndian(position, heads.Length);
        return position;
    }

    /// <summary>Returns the blocks that a replica lacks, as a broadcast.</summary>
    public static byte[] ReadMissing(ICrdtTransaction store) =>
        HeadsBroadcast.Encode([.. Scan(store, CrdtKeys.Missing).Take(HeadsBroadcast.MaxHeads)]);

    /// <summary>Returns the missing links of a replica once a fetch has failed, because some of them may then never be merged.</summary>
    /// <remarks>Links without a stamp are left out, because a replica that has trimmed such a node may no longer recognize it.</remarks>
    public static IEnumerable<MissingLink> ReadOverdue(ICrdtTransaction store) =>
        store.TryGet(CrdtKeys.Dirty, out _) ? MissingLink.ReadAll(store).Where(static link => link.Node.Stamp.IsDefined) : [];

    /// <summary>Returns whether a replica has merged all nodes of a position. False in doubt, and for a malformed position.</summary>
    public static bool IsIncluded(ICrdtTransaction store, ReadOnlySpan<byte> position) => IsIncluded(store, position, unknown: []);

    /// <summary>
    /// Returns whether a replica has merged all nodes of a position. <paramref name="unknown"/> lists the nodes that both the replica and
    /// the owner of the position lack.
    /// </summary>
    /// <remarks>
    /// A replica cannot tell whether a block that it lacks is below the heads of the position. If the owner has not merged that block, the
    /// position contains neither it nor any node that can only be reached through it.
    /// </remarks>
    public static bool IsIncluded(ICrdtTransaction store, ReadOnlySpan<byte> position, IEnumerable<MissingLink> unknown)
    {
        if (!BinaryPrimitives.TryReadInt32LittleEndian(position, out var length) || length < 0 || length > position.Length - 4)
            return false;
        try
        {
            var missing = Parse(position[(4 + length)..]);
            missing.UnionWith(unknown.Select(static link => link.Node.Id));
            return Parse(position.Slice(4, length)).All(head => MerkleCrdt.IsMerged(store, head))
                && Scan(store, CrdtKeys.Missing).All(missing.Contains) && !StateMerge.IsRunning(store);
        }
        catch (CrdtFormatException)
        {
            return false;
        }
    }

    private static HashSet<BlockId> Parse(ReadOnlySpan<byte> list) => list.IsEmpty ? [] : [.. HeadsBroadcast.Parse(list)];

    private static IEnumerable<BlockId> Scan(ICrdtTransaction store, ReadOnlySpan<byte> prefix) =>
        store.Scan(prefix.ToArray()).Select(row => CrdtKeys.Id(row.Key));
}
