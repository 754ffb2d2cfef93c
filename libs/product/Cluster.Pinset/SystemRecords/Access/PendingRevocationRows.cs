using System.Collections.Immutable;
using System.Text;
using Cluster.Model;
using Cluster.Storage;

namespace Cluster.Pinset.SystemRecords;

/// <summary>The local rows of the keys that were revoked on this peer while Raft had no leader. A value names the revoker.</summary>
public static class PendingRevocationRows
{
    private const byte KeyPrefix = 0x4B;

    /// <summary>Returns the key of the row for an <see cref="ApiKey.FirstId"/>.</summary>
    public static byte[] GetKey(string id) => [KeyPrefix, .. Encoding.UTF8.GetBytes(id)];

    /// <summary>Reads the <see cref="ApiKey.FirstId"/> of each row, as of a snapshot if one is given.</summary>
    public static ImmutableHashSet<string> ReadIds(Database database, StateSnapshot? snapshot = null)
    {
        var ids = new List<string>();
        using var rows = database.CreateCursor(CursorRange.Prefix([KeyPrefix]), snapshot?.Native);
        while (rows.MoveNext())
            ids.Add(Encoding.UTF8.GetString(rows.Key[1..]));
        return [.. ids];
    }

    /// <summary>
    /// Returns a record as it leaves this peer: a key among the given ones is replaced by its revocation, because the rows stay behind.
    /// The revocation gets the time of the key, since a row has none.
    /// </summary>
    internal static Pin Apply(ImmutableHashSet<string> ids, Pin record) =>
        !ids.IsEmpty && AccessRecordCodec.ReadKey(record) is { } key && ids.Contains(key.FirstId)
            ? new KeyRevocation(key.FirstId, key.User, key.Created).ToPin()
            : record;
}
