using System.Buffers.Binary;
using System.Text;
using Cluster.Consensus.Replication;
using Cluster.Storage;
using Libp2p;

namespace Cluster.Consensus.Metrics;

/// <summary>Stores a <see cref="RememberedPeer"/> for each peer of the cluster, and restores them after a start. Not thread-safe.</summary>
public sealed class PeerMemory(IConsensus consensus, MetricCache metrics, TimeProvider timeProvider)
{
    /// <summary>
    /// Prefix of the rows in the database of the pinset. The peer ID follows it. The value is the start of the silence in Unix seconds
    /// (8 bytes, little-endian, 0 for none), followed by the name.
    /// </summary>
    private const byte KeyPrefix = 0x4E;

    private const int MaxNameLength = 500;

    /// <summary>After a start all peers are silent until their next ping, so a shorter silence is not stored.</summary>
    private static readonly TimeSpan MinSilence = TimeSpan.FromMinutes(1);

    private Dictionary<PeerId, RememberedPeer>? _stored;

    private Dictionary<PeerId, RememberedPeer> Stored => _stored ??= Load();

    /// <summary>Stores what has changed about the given peers and those that are remembered already.</summary>
    public void Update(IEnumerable<PeerId> peers)
    {
        foreach (var peer in peers.Union(Stored.Keys).ToList())
        {
            var name = metrics.PingOf(peer).PeerName;
            var silentSince = metrics.GetSilentSince(peer);
            var facts = new RememberedPeer(
                name.Length > MaxNameLength ? name[..MaxNameLength] : name,
                timeProvider.GetUtcNow() - silentSince >= MinSilence ? silentSince : null);
            if (facts == Stored.GetValueOrDefault(peer, new RememberedPeer(string.Empty, null)))
                continue;
            consensus.State.Database.Put(GetKey(peer), Encode(facts), Durability.Synced);
            Stored[peer] = facts;
        }
    }

    /// <summary>Forgets all peers but the given ones.</summary>
    public void KeepOnly(IEnumerable<PeerId> peers)
    {
        foreach (var peer in Stored.Keys.Except(peers).ToList())
        {
            using var batch = new WriteBatch();
            batch.Delete(GetKey(peer));
            consensus.State.Database.Write(batch, Durability.Buffered);
            Stored.Remove(peer);
        }
    }

    private static byte[] GetKey(PeerId peer) => [KeyPrefix, .. peer.Bytes];

    private static byte[] Encode(RememberedPeer facts)
    {
        byte[] row = [.. new byte[sizeof(long)], .. Encoding.UTF8.GetBytes(facts.Name)];
        BinaryPrimitives.WriteInt64LittleEndian(row, facts.SilentSince?.ToUnixTimeSeconds() ?? 0);
        return row;
    }

    private static RememberedPeer Decode(ReadOnlySpan<byte> row)
    {
        var seconds = BinaryPrimitives.ReadInt64LittleEndian(row);
        return new(Encoding.UTF8.GetString(row[sizeof(long)..]), seconds == 0 ? null : DateTimeOffset.FromUnixTimeSeconds(seconds));
    }

    private Dictionary<PeerId, RememberedPeer> Load()
    {
        var peers = new Dictionary<PeerId, RememberedPeer>();
        using var rows = consensus.State.Database.CreateCursor(CursorRange.Prefix([KeyPrefix]));
        while (rows.MoveNext())
            peers[PeerId.FromBytes(rows.Key[1..])] = Decode(rows.Value);
        metrics.Restore(peers);
        return peers;
    }
}
