using Cluster.Pinset.Keys;
using Cluster.Storage;
using Crdt;

namespace Cluster.Pinset.Takeover;

/// <summary>The DAG of v1.1.6 as this peer has last seen it, by which a later start tells what v1.1.6 has done since.</summary>
/// <param name="Epoch">The epoch of the pinset at that time. Another one means that the pinset was cleaned or imported since.</param>
/// <param name="IsFollowed">Whether that DAG began with an import of v1.1.6, and its changes up to the heads were copied.</param>
/// <param name="Heads">The heads of that DAG.</param>
internal sealed record TakeoverRecord(ReadOnlyMemory<byte> Epoch, bool IsFollowed, IReadOnlyList<BlockId> Heads)
{
    private const int EpochBytes = 16;

    /// <summary>The record of data that was never used. It fits no pinset.</summary>
    public static TakeoverRecord Unused { get; } = new(new byte[EpochBytes], IsFollowed: false, []);

    /// <summary>Reads the record; null if the takeover was made by a release before 2.6.0.</summary>
    public static TakeoverRecord? Read(Database database) => database.GetBytes(StateKeys.TakenOverDag) is { } row
        ? new TakeoverRecord(
            row.AsMemory(0, EpochBytes),
            row[EpochBytes] == 1,
            [.. row.Skip(EpochBytes + 1).Chunk(BlockId.DigestLength).Select(static digest => BlockId.FromDigest(digest))])
        : null;

    /// <summary>Returns whether the pinset has not been replaced since the record was made.</summary>
    public bool Fits(PinStore store) => Epoch.Span.SequenceEqual(store.Totals.Epoch.Span);

    public byte[] ToBytes()
    {
        var row = new byte[EpochBytes + 1 + (Heads.Count * BlockId.DigestLength)];
        Epoch.CopyTo(row);
        row[EpochBytes] = IsFollowed ? (byte)1 : (byte)0;
        for (var i = 0; i < Heads.Count; i++)
            Heads[i].WriteDigest(row.AsSpan(EpochBytes + 1 + (i * BlockId.DigestLength)));
        return row;
    }
}
