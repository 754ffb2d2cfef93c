namespace Cluster.Simulation.Tests.Clusters;

/// <summary>Something that only some runs have. A seed draws each feature by itself, so any two of them can meet.</summary>
internal enum RunFeature
{
    /// <summary>Two users have a fetch timeout and a quota, and a machine that is cut off loses the IPFS network too.</summary>
    Limits,

    /// <summary>The administrator also pins root blocks alone.</summary>
    DirectPins,

    /// <summary>The users also publish a site.</summary>
    Site,

    /// <summary>The contents are versions of one folder, which are mostly sent as deltas and have their true sizes.</summary>
    Versions,

    /// <summary>Three trusted peers have followers, one of which may lie.</summary>
    Followers,

    /// <summary>The administrator also adds files in shards.</summary>
    Shards,

    /// <summary>The disks fill up. They are enlarged when the faults end.</summary>
    SmallDisks,

    /// <summary>The administrator gives pins placement rules, and the tags of the peers change. Not together with followers.</summary>
    Rules,

    /// <summary>Two followers have a budget for about three contents. Not together with the other kind of followers.</summary>
    Volunteers,

    /// <summary>Up to two faults last for hours or days.</summary>
    LongFaults,

    /// <summary>Users often make conflicting calls for one content, at the same time or on both sides of a partition.</summary>
    Races,

    /// <summary>The peers have a minimum retention.</summary>
    Retention,

    /// <summary>Each tracker runs one pin at a time, so that uploads meet queued pins.</summary>
    Queues,

    /// <summary>A disk with a rotten copy returns after another one has stood in for it.</summary>
    ReturningDisk,

    /// <summary>After the other faults, a machine dies and a new peer starts with its blocks. Not together with followers.</summary>
    NewIdentity,

    /// <summary>One peer is restarted every few seconds, among the other faults and again while space is to come back.</summary>
    Restarts,

    /// <summary>At the end, a pin is listed whose blocks the IPFS daemons store but refuse to pin.</summary>
    Unpinnable,

    /// <summary>At the end, all peers but one go for good, with or without a drain. Not together with followers.</summary>
    LoneSurvivor,

    /// <summary>The last peer runs v1.1.6. Only together with the features that the simulation of that peer covers.</summary>
    OlderPeer,

    /// <summary>The peers run their own IPFS daemons, and so delete the files of blocks themselves.</summary>
    OwnKubo,

    /// <summary>
    /// The only actions are adds and partitions. Nearly everything else gives a copy a reason to move, and so hides the moves that have
    /// none.
    /// </summary>
    OnlyPartitions,

    /// <summary>
    /// The only actions are adds, rotten blocks, lower factors and retirements of machines. In the other runs, the machine to be retired
    /// seldom has the last good copy of a content.
    /// </summary>
    OnlyRot,

    /// <summary>The only actions are uploads, and the only faults are slow links, disks and peers. Of the rest, it allows queues.</summary>
    OnlySlowness,

    /// <summary>The peers agree by Raft, which has no followers. Members are removed, and directories return from older copies.</summary>
    Raft,
}

/// <summary>Draws the features of a seed.</summary>
internal static class RunFeatures
{
    private static readonly RunFeature[] OfCrdtMode = [RunFeature.Followers, RunFeature.Volunteers, RunFeature.OlderPeer];

    public static HashSet<RunFeature> Draw(int seed, bool allowsRaft = true)
    {
        var drawn = Enum.GetValues<RunFeature>().Where(feature => StepRandom.Derive(seed, $"{feature}").OneIn(GetRarity(feature)));
        if (drawn.Intersect(OfUpgradedClusters).Any())
            drawn = drawn.Except([RunFeature.OlderPeer]);
        if (!allowsRaft || drawn.Intersect(OfCrdtMode).Any())
            drawn = drawn.Except([RunFeature.Raft]);
        return [.. drawn.Contains(RunFeature.OnlySlowness) ? drawn.Intersect([RunFeature.OnlySlowness, RunFeature.Queues]) : drawn];
    }

    private static RunFeature[] OfUpgradedClusters =>
    [
        RunFeature.Limits, RunFeature.Site, RunFeature.Versions, RunFeature.Followers, RunFeature.Shards, RunFeature.SmallDisks,
        RunFeature.Volunteers, RunFeature.ReturningDisk, RunFeature.NewIdentity, RunFeature.LoneSurvivor, RunFeature.OnlyRot,
    ];

    /// <summary>Returns the number of seeds among which one has a feature.</summary>
    private static int GetRarity(RunFeature feature) => feature switch
    {
        RunFeature.OnlySlowness => 25,
        RunFeature.OlderPeer => 2,
        RunFeature.OnlyPartitions or RunFeature.OnlyRot => 20,
        RunFeature.Followers or RunFeature.Retention => 15,
        RunFeature.Limits or RunFeature.ReturningDisk or RunFeature.Volunteers or RunFeature.Queues => 10,
        RunFeature.NewIdentity or RunFeature.Restarts or RunFeature.Unpinnable or RunFeature.LoneSurvivor => 10,
        RunFeature.DirectPins or RunFeature.Shards => 7,
        RunFeature.OwnKubo or RunFeature.Raft => 2,
        _ => 5,
    };
}
