using System.Collections.Immutable;

namespace Cluster.Connector.Blocks;

/// <summary>
/// The events that limit what the marks of the table are worth: restarts, damage and an exchange of the store. Noting them here voids
/// millions of marks without rewriting any. Times are readings of the <see cref="TableClock"/>. Does no I/O.
/// </summary>
internal sealed record HashHistory
{
    /// <summary>A new block has reached the disk after this time, even if the IPFS daemon does not sync.</summary>
    public static readonly TimeSpan FlushTime = TimeSpan.FromMinutes(10);

    private const int MaxDoubts = 32;

    /// <summary>Tells this table from one that was lost or discarded.</summary>
    public required long TableId { get; init; }

    /// <summary>The tracker's name for the store.</summary>
    public string Store { get; init; } = string.Empty;

    /// <summary>The tracker's name for the present life; null until it has named one to this process. It is not stored.</summary>
    public string? Life { get; init; }

    /// <summary>Earlier hashes are void.</summary>
    public long ValidSince { get; init; }

    /// <summary>Earlier marks of subtrees are void, because a block in them may have been found damaged.</summary>
    public long TreesSince { get; init; }

    /// <summary>The number of the last check that has reported damage. The tracker stores it too.</summary>
    public long DamageNumber { get; init; }

    public long LifeBegan { get; init; }

    /// <summary>Since this time, every life has ended with a clean stop.</summary>
    public long CleanSince { get; init; }

    /// <summary>The last time at which the present life is known to have gone on.</summary>
    public long AliveAt { get; init; }

    /// <summary>The last minutes of earlier lives. A power cut may have emptied the young blocks that were hashed in them.</summary>
    public ImmutableList<(long From, long To)> Doubts { get; init; } = [];

    public static HashHistory Read(BinaryReader reader) => new()
    {
        TableId = reader.ReadInt64(),
        Store = reader.ReadString(),
        ValidSince = reader.ReadInt64(),
        TreesSince = reader.ReadInt64(),
        DamageNumber = reader.ReadInt64(),
        LifeBegan = reader.ReadInt64(),
        CleanSince = reader.ReadInt64(),
        AliveAt = reader.ReadInt64(),
        Doubts = [.. Enumerable.Range(0, reader.ReadByte()).Select(_ => (reader.ReadInt64(), reader.ReadInt64()))],
    };

    public void Write(BinaryWriter writer)
    {
        writer.Write(TableId);
        writer.Write(Store);
        foreach (var number in (ReadOnlySpan<long>)[ValidSince, TreesSince, DamageNumber, LifeBegan, CleanSince, AliveAt])
            writer.Write(number);
        writer.Write((byte)Doubts.Count);
        foreach (var (from, to) in Doubts)
        {
            writer.Write(from);
            writer.Write(to);
        }
    }

    /// <summary>Ends the present life.</summary>
    public HashHistory Restart(long now, bool wasClean)
    {
        var doubts = Doubts.Add((Math.Max(LifeBegan, AliveAt - FlushTime.Ticks), now));
        return this with
        {
            Life = null,
            LifeBegan = now,
            AliveAt = now,
            CleanSince = wasClean ? CleanSince : now,
            Doubts = doubts.Count > MaxDoubts ? doubts.RemoveAt(0).SetItem(0, (doubts[0].From, doubts[1].To)) : doubts,
        };
    }

    /// <summary>Follows the tracker. A new life while the connector keeps running means that the tracker or Kubo has failed.</summary>
    public HashHistory Enter(string store, string life, long now) => store == Store && life == Life
        ? this
        : Restart(now, wasClean: Life is null) with { Store = store, Life = life, ValidSince = store == Store ? ValidSince : now };

    /// <summary>Voids all hashes if the tracker knows of later damage, because this table may take that block for whole.</summary>
    public HashHistory CatchUp(long damageNumber, long now) =>
        damageNumber > DamageNumber ? this with { DamageNumber = damageNumber, ValidSince = now } : this;

    /// <summary>Returns whether a mark may rest on a block that was read from memory and never reached the disk.</summary>
    /// <remarks>The walk that has made the mark of a subtree has taken account of the restarts before its start.</remarks>
    public bool IsInDoubt(HashMark mark) =>
        mark.IsInDoubt || (mark.YoungAt != 0 && Doubts.Exists(doubt => doubt.From < mark.YoungAt && doubt.To > mark.MadeAt));
}
