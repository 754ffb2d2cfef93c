using System.Buffers.Binary;

namespace Crdt.States;

/// <summary>The stored progress of a state merge: the next of its pages, and the place up to which entries are merged.</summary>
internal sealed record MergeProgress(int Page, int Pages, EntryPlace Place)
{
    private const int HeaderLength = (2 * sizeof(int)) + BlockId.DigestLength;

    public static MergeProgress? Find(ICrdtTransaction store) => store.TryGet(CrdtKeys.Merge, out var row)
        ? new(
            BinaryPrimitives.ReadInt32LittleEndian(row),
            BinaryPrimitives.ReadInt32LittleEndian(row.AsSpan(sizeof(int))),
            new(row[HeaderLength..], BlockId.FromDigest(row.AsSpan(2 * sizeof(int), BlockId.DigestLength))))
        : null;

    public bool HasPassed(string key, BlockId node) => Place.CompareTo(new(CrdtKeys.KeyRecord(key), node)) >= 0;

    public void Write(ICrdtTransaction transaction)
    {
        byte[] row = [.. new byte[HeaderLength], .. Place.Row];
        BinaryPrimitives.WriteInt32LittleEndian(row, Page);
        BinaryPrimitives.WriteInt32LittleEndian(row.AsSpan(sizeof(int)), Pages);
        Place.Node.WriteDigest(row.AsSpan(2 * sizeof(int)));
        transaction.Put(CrdtKeys.Merge, row);
    }
}
