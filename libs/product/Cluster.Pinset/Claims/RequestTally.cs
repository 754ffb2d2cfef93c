using System.Buffers.Binary;
using Cluster.Model;
using Cluster.Model.PinningService;
using Cluster.Pinset.Keys;
using Cluster.Pinset.SystemRecords;
using Cluster.Storage;

namespace Cluster.Pinset.Claims;

/// <summary>
/// A summary of the requests for one content, with the size of that content. It is local to a peer, and lets a write compute the pin of
/// popular content without reading every request.
/// </summary>
public sealed record RequestTally
{
    private const int HeaderBytes = 25;
    private const int GroupBytes = 16;

    /// <summary>The tally of content without requests.</summary>
    public static RequestTally Empty { get; } = new();

    /// <summary>The number of requests, hidden ones included.</summary>
    public long Count { get; private init; }

    /// <summary>The number of hidden requests.</summary>
    public long Hidden { get; private init; }

    /// <summary>The bytes that the holders have reported: the size of a whole copy, or the progress of the fetch.</summary>
    public long Size { get; internal init; }

    /// <summary>Whether <see cref="Size"/> is that of a whole copy.</summary>
    public bool IsSizeFinal { get; internal init; }

    /// <summary>The least factors that satisfy every request that states its own.</summary>
    public ReplicationFactors Factors
    {
        get
        {
            var factors = default(ReplicationFactors);
            foreach (var group in Groups)
                factors = StrengtheningRule.Max(factors, group.Factors);
            return factors;
        }
    }

    /// <summary>Whether an older version has written a request without its factors.</summary>
    public bool HasUnknownFactors => Array.Exists(Groups, static group => group.Factors == default);

    /// <summary>The number of requests for each pair of factors.</summary>
    private (ReplicationFactors Factors, long Count)[] Groups { get; init; } = [];

    /// <summary>
    /// Returns whether the Pinning Service API lists the pin of the content as an item of its own. It does so for a pin that no visible
    /// request stands for, unless only hidden requests keep it.
    /// </summary>
    public bool ListsPin(Pin pin) => Count == 0 || (Count == Hidden && !RequestedContent.IsOwned(pin));

    /// <summary>Returns the tally with a request added (1) or removed (-1).</summary>
    public RequestTally Add(PinningRequest request, int change)
    {
        var groups = new List<(ReplicationFactors Factors, long Count)>(Groups);
        var index = groups.FindIndex(group => group.Factors == request.Replication);
        if (index < 0)
            groups.Add((request.Replication, change));
        else
            groups[index] = (request.Replication, groups[index].Count + change);
        groups.RemoveAll(static group => group.Count <= 0);
        return this with { Count = Count + change, Hidden = Hidden + (request.IsHidden ? change : 0), Groups = [.. groups] };
    }

    internal static RequestTally Read(Database database, byte generation, ReadOnlySpan<byte> content, Snapshot? snapshot = null)
    {
        using var value = database.Get(GetKey(generation, content), snapshot);
        if (!value.Found)
            return Empty;
        var row = value.Span;
        var count = BinaryPrimitives.ReadInt64LittleEndian(row);

        // Older versions store the count alone.
        if (row.Length < HeaderBytes)
            return new RequestTally { Count = count, Groups = [(default, count)] };
        var groups = new (ReplicationFactors, long)[(row.Length - HeaderBytes) / GroupBytes];
        for (var i = 0; i < groups.Length; i++)
        {
            var group = row[(HeaderBytes + (i * GroupBytes))..];
            var minimum = BinaryPrimitives.ReadInt32LittleEndian(group);
            var maximum = BinaryPrimitives.ReadInt32LittleEndian(group[4..]);
            groups[i] = (new ReplicationFactors(minimum, maximum), BinaryPrimitives.ReadInt64LittleEndian(group[8..]));
        }

        return new RequestTally
        {
            Count = count,
            Hidden = BinaryPrimitives.ReadInt64LittleEndian(row[8..]),
            Size = BinaryPrimitives.ReadInt64LittleEndian(row[16..]),
            IsSizeFinal = row[24] != 0,
            Groups = groups,
        };
    }

    /// <summary>Adds the row to a batch, or its deletion if no request is left.</summary>
    internal void Write(WriteBatch batch, byte generation, ReadOnlySpan<byte> content)
    {
        if (Count == 0)
        {
            batch.Delete(GetKey(generation, content));
            return;
        }

        var row = new byte[HeaderBytes + (Groups.Length * GroupBytes)].AsSpan();
        BinaryPrimitives.WriteInt64LittleEndian(row, Count);
        BinaryPrimitives.WriteInt64LittleEndian(row[8..], Hidden);
        BinaryPrimitives.WriteInt64LittleEndian(row[16..], Size);
        row[24] = (byte)(IsSizeFinal ? 1 : 0);
        for (var i = 0; i < Groups.Length; i++)
        {
            var group = row[(HeaderBytes + (i * GroupBytes))..];
            BinaryPrimitives.WriteInt32LittleEndian(group, Groups[i].Factors.Minimum);
            BinaryPrimitives.WriteInt32LittleEndian(group[4..], Groups[i].Factors.Maximum);
            BinaryPrimitives.WriteInt64LittleEndian(group[8..], Groups[i].Count);
        }

        batch.Put(GetKey(generation, content), row);
    }

    private static byte[] GetKey(byte generation, ReadOnlySpan<byte> content) =>
        [(byte)(StateKeys.Generation0 + generation), RequestKeys.Counts, .. content];
}
