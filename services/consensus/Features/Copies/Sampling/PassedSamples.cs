using System.Buffers.Binary;
using System.Collections.Concurrent;
using Cluster.Consensus.Replication;
using Cluster.Model;
using Cluster.Storage;
using Ipld;
using Libp2p;

namespace Cluster.Consensus.Copies;

/// <summary>
/// Stores when each copy on a follower last passed a sample of the local peer, so that a restart does not read them all again. Thread-safe.
/// </summary>
public sealed class PassedSamples(IConsensus consensus, TimeProvider timeProvider)
{
    /// <summary>
    /// Prefix of the rows in the database of the pinset. The CID, the peer ID and the length of that ID follow it. The value is the time
    /// in Unix milliseconds, and a byte that is 1 if the pin was direct.
    /// </summary>
    private const byte KeyPrefix = 0x50;

    private readonly ConcurrentDictionary<PeerId, long> _voidBefore = new();

    /// <summary>The number of passed copies of each follower at the end of the last round.</summary>
    public IReadOnlyDictionary<PeerId, long> Counts { get; set; } = new Dictionary<PeerId, long>();

    private Database Database => consensus.State.Database;

    private long Now => timeProvider.GetUtcNow().ToUnixTimeMilliseconds();

    public void Add(PeerId follower, Pin pin)
    {
        Span<byte> value = stackalloc byte[sizeof(long) + 1];
        BinaryPrimitives.WriteInt64BigEndian(value, Now);
        value[^1] = pin.MaxDepth == 0 ? (byte)1 : (byte)0;
        Database.Put(GetKey(follower, pin.Cid), value, Durability.Buffered);
    }

    public bool Contains(PeerId follower, Pin pin, TimeSpan maxAge) =>
        Database.GetBytes(GetKey(follower, pin.Cid)) is { } value && IsValid(follower, pin, value, maxAge);

    /// <summary>Makes all copies of a follower due for a new sample.</summary>
    public void Forget(PeerId follower) => _voidBefore[follower] = Now;

    /// <summary>Makes one copy due for a new sample.</summary>
    public void Forget(PeerId follower, Cid pin)
    {
        using var batch = new WriteBatch();
        batch.Delete(GetKey(follower, pin));
        Database.Write(batch, Durability.Buffered);
    }

    /// <summary>Returns the passed copies in a range of the pinset, and deletes all other rows of that range.</summary>
    /// <param name="after">The CID before the range; undefined for the start of the pinset.</param>
    /// <param name="last">The last CID of the range; undefined for the end of the pinset.</param>
    /// <param name="pins">All pins in the range.</param>
    /// <param name="maxAge">The time for which a sample is valid.</param>
    public HashSet<(PeerId Follower, Cid Pin)> Prune(Cid after, Cid last, IEnumerable<Pin> pins, TimeSpan maxAge)
    {
        // No peer ID begins with 0xFF, so these keys follow all rows of their CID.
        byte[] start = after.IsDefined ? [KeyPrefix, .. after.Bytes, 0xFF] : [KeyPrefix];
        byte[] end = last.IsDefined ? [KeyPrefix, .. last.Bytes, 0xFF] : [KeyPrefix + 1];
        var (byCid, passed) = (pins.ToDictionary(static pin => pin.Cid), new HashSet<(PeerId, Cid)>());
        using var batch = new WriteBatch();
        using var rows = Database.CreateCursor(CursorRange.FromRange(start, end), fillCache: false);
        while (rows.MoveNext())
        {
            var peerStart = rows.Key.Length - 1 - rows.Key[^1];
            var (cid, follower) = (Cid.FromBytes(rows.Key[1..peerStart]), PeerId.FromBytes(rows.Key[peerStart..^1]));
            if (byCid.TryGetValue(cid, out var pin) && !pin.IsRemoteFor(follower) && IsValid(follower, pin, rows.Value, maxAge))
                passed.Add((follower, cid));
            else
                batch.Delete(rows.Key);
        }

        if (batch.Count > 0)
            Database.Write(batch, Durability.Buffered);
        return passed;
    }

    private static byte[] GetKey(PeerId follower, Cid pin) => [KeyPrefix, .. pin.Bytes, .. follower.Bytes, (byte)follower.Bytes.Length];

    private bool IsValid(PeerId follower, Pin pin, ReadOnlySpan<byte> value, TimeSpan maxAge)
    {
        var time = BinaryPrimitives.ReadInt64BigEndian(value);
        var coversPin = value[^1] == 0 || pin.MaxDepth == 0;
        return coversPin && time > _voidBefore.GetValueOrDefault(follower) && time <= Now && Now - time < maxAge.TotalMilliseconds;
    }
}
