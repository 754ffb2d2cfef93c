namespace Cluster.Consensus.Figures;

/// <summary>Tells of pins that could be in more regions. That is no problem, because they have their copies.</summary>
public static class RegionNotes
{
    /// <summary>Returns the note, if there are such pins.</summary>
    public static IEnumerable<string> Find(long pins) => pins switch
    {
        0 => [],
        1 => ["1 pin is in fewer regions than it could be. \"ipfs-cluster-ctl rebalance start\" spreads it."],
        _ => [$"{pins} pins are in fewer regions than they could be. \"ipfs-cluster-ctl rebalance start\" spreads them."],
    };
}
