using Cluster.Storage;

namespace Cluster.Consensus.Events;

/// <summary>Keys of the observers in the database of the pinset.</summary>
internal static class ObserverKeys
{
    /// <summary>Prefix of: CID of a pin below its minimum → <see cref="CopyPhase"/>.</summary>
    public static ReadOnlySpan<byte> ShortPins => [0x46, (byte)'c'];

    /// <summary>The position up to which new pins are counted, and the time of that.</summary>
    public static ReadOnlySpan<byte> CopyProgress => [0x46, (byte)'C'];

    /// <summary>Prefix of: peer ID → nothing.</summary>
    public static ReadOnlySpan<byte> AwayPeers => [0x46, (byte)'p'];

    /// <summary>Prefix of: ID of a member → nothing. The prefix alone marks that the members have been stored once.</summary>
    public static ReadOnlySpan<byte> Members => [0x46, (byte)'n'];

    /// <summary>Prefix of: ID of an absent peer whose pins may lack copies → <see cref="Outage"/>.</summary>
    public static ReadOnlySpan<byte> Outages => [0x46, (byte)'o'];

    /// <summary>Prefix of: ID of a peer in maintenance → the end that its event has named, in ticks.</summary>
    public static ReadOnlySpan<byte> Maintenances => [0x46, (byte)'m'];

    /// <summary>Prefix of: job, peer ID and CID as text with slashes → <see cref="JobPhase"/>.</summary>
    public static ReadOnlySpan<byte> Jobs => [0x46, (byte)'j'];

    /// <summary>Prefix of: peer ID → the number of its last healing that has an event.</summary>
    public static ReadOnlySpan<byte> Healings => [0x46, (byte)'h'];

    /// <summary>Returns rows with a prefix, without that.</summary>
    public static List<(byte[] Key, byte[] Value)> ReadRows(
        this Database database, ReadOnlySpan<byte> prefix, int maxRows, ReadOnlySpan<byte> after = default)
    {
        var found = new List<(byte[], byte[])>();
        byte[] start = [.. prefix, .. after, 0];
        using var rows = database.CreateCursor(CursorRange.FromRange(start, KeyRange.EndOfPrefix(prefix)));
        while (found.Count < maxRows && rows.MoveNext())
            found.Add((rows.Key[prefix.Length..].ToArray(), rows.Value.ToArray()));
        return found;
    }
}
