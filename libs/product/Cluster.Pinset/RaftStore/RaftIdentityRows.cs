using System.Buffers.Binary;
using System.Security.Cryptography;
using Cluster.Pinset.Records;
using Cluster.Storage;
using Libp2p;

namespace Cluster.Pinset.RaftStore;

/// <summary>
/// The stored form of a <see cref="RaftIdentity"/>: the last writes of two peer IDs that no key has. Versions that know no identity
/// therefore apply its entry, keep it and send it with the whole pinset, and have it when they are upgraded.
/// </summary>
public static class RaftIdentityRows
{
    private const ulong Original = 1;
    private const ulong Upgraded = 2;

    private static readonly PeerId ImportOrigin = PeerId.FromBytes([0, 6, .. "import"u8]);

    /// <summary>The origin of the log entry that gives a cluster its ID.</summary>
    public static PeerId ClusterOrigin { get; } = PeerId.FromBytes([0, 7, .. "cluster"u8]);

    /// <summary>
    /// The origin whose last write says that the cluster computes pins from claims. It is kept and sent like the identity.
    /// </summary>
    public static PeerId ClaimsOrigin { get; } = PeerId.FromBytes([0, 6, .. "claims"u8]);

    /// <summary>Returns whether the log has switched the pinset to <see cref="PinTransaction.ComputesPins"/>.</summary>
    public static bool UsesClaims(PinStore store) => RaftStateRows.ReadLastWrite(store, ClaimsOrigin) != default;

    /// <summary>Creates the write of the entry with the cluster's ID, for a pinset to which the whole log is applied.</summary>
    public static RaftWriteId CreateWrite(RaftIdentity present) =>
        new(ToNonZero(RandomNumberGenerator.GetBytes(8)), present.HasChanges ? Upgraded : Original);

    /// <summary>Reads the identity of a pinset.</summary>
    public static RaftIdentity Read(PinStore store)
    {
        using var snapshot = store.CreateSnapshot();
        return FromWrites(RaftStateRows.ReadLastWrites(snapshot));
    }

    /// <summary>Returns the identity among the last writes of a pinset.</summary>
    public static RaftIdentity FromWrites(IEnumerable<KeyValuePair<PeerId, RaftWriteId>> lastWrites)
    {
        var writes = lastWrites.Where(static write => !RaftTermMarks.IsMark(write.Key)).ToDictionary();
        writes.Remove(ClusterOrigin, out var cluster);
        writes.Remove(ImportOrigin, out var import);
        writes.Remove(ClaimsOrigin);
        return new RaftIdentity(cluster.Session, cluster.Number == Original, import.Session, writes.Count > 0);
    }

    /// <summary>Marks a pinset as imported, by a hash of its CIDs: peers that import the same file can found a cluster together.</summary>
    internal static void WriteImport(WriteBatch batch, PinStore store)
    {
        using var hash = IncrementalHash.CreateHash(HashAlgorithmName.SHA256);
        using var snapshot = store.CreateSnapshot();
        using var pins = snapshot.List();
        while (pins.MoveNext())
            hash.AppendData(new PinRecordView(pins.Record).Cid);
        RaftStateRows.Write(batch, store.DagKeyPrefix, ImportOrigin, new RaftWriteId(ToNonZero(hash.GetHashAndReset()), 1));
    }

    private static ulong ToNonZero(byte[] bytes) => Math.Max(1, BinaryPrimitives.ReadUInt64LittleEndian(bytes));
}
