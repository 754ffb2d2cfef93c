namespace Cluster.Connector.Blocks;

/// <summary>What an earlier hash is worth to a check.</summary>
internal enum HashVerdict
{
    /// <summary>The blocks must be read.</summary>
    Void,

    /// <summary>They must be read again, mostly because they were new just before a restart. All others go first.</summary>
    InDoubt,

    /// <summary>It counts once the files have been seen with the right size.</summary>
    NeedsFiles,

    Counts,
}

/// <summary>Decides which earlier hashes count for one check, provided that their blocks have been held since. Does no I/O.</summary>
/// <param name="Since">The oldest hash that counts, by the <see cref="TableClock"/>.</param>
/// <param name="SinceBeforeRestart">The oldest hash of an earlier life that counts.</param>
/// <param name="ComparesFiles">Whether a hash of an earlier life counts only after clean stops, and after a look at its file.</param>
internal sealed record HashRule(long Since, long SinceBeforeRestart, bool ComparesFiles)
{
    /// <summary>A block that was last seen before this time may have lost its file since.</summary>
    public long SeenSince { get; init; } = long.MinValue;

    public HashVerdict Judge(HashMark mark, bool isTree, HashHistory history)
    {
        if (mark.HashedAt < Math.Max(Since, history.ValidSince) || (isTree && mark.MadeAt < history.TreesSince))
            return HashVerdict.Void;
        var isOfEarlierLife = mark.SeenAt < history.LifeBegan;
        if (isOfEarlierLife && (mark.HashedAt < SinceBeforeRestart || (ComparesFiles && mark.HashedAt < history.CleanSince)))
            return HashVerdict.Void;
        return history.IsInDoubt(mark) ? HashVerdict.InDoubt
            : (isOfEarlierLife && ComparesFiles) || mark.SeenAt < SeenSince ? HashVerdict.NeedsFiles
            : HashVerdict.Counts;
    }
}
