using Cluster.Consensus.Census;
using Cluster.Consensus.PeerCalls;
using Cluster.Contracts.Api.V1;
using static System.FormattableString;
using V1 = Cluster.Contracts.V1;

namespace Cluster.Consensus.Reach;

/// <summary>Decides from a peer's report whether others can fetch from it. Does no I/O.</summary>
internal static class HolderRule
{
    private const int MaxLagMinutes = 10;
    private const string JoinCure =
        "Let Kubo open connections to the internet, and check that \"ipfs bootstrap list\" names nodes. After a start, wait a minute.";

    private const string LagCure = "Wait, and if the lag grows, raise Provide.DHT.MaxWorkers in Kubo. "
        + "With Provide.Strategy set to roots it announces far fewer CIDs, but others then find a pin only by its root.";

    /// <summary>Returns the findings of a peer. Those of a pin are added in their places, unless the peer has nothing to report.</summary>
    public static PublicFinding[] Check(PeerExposure report, PublicFinding? copy = null, PublicFinding? search = null)
    {
        if (report.Exposure is not { Network: V1.ExposedNetwork.Public } exposure)
            return [report.Exposure is { } other ? CheckNetwork(other.Network) : DescribeSilence(report)];
        var (reachability, browsers) = AddressRule.Check(exposure);
        PublicFinding?[] findings = [copy, CheckDht(exposure), reachability, CheckAnnouncements(exposure), search, browsers];
        return [.. findings.OfType<PublicFinding>()];
    }

    /// <summary>Returns the finding for a peer's copy of a pin, or for its copies of the shards of a file.</summary>
    public static PublicFinding CheckCopies(IReadOnlyList<CopyState> states)
    {
        const string Cure = "\"status CID\" shows what the copy is waiting for.";
        var whole = states.Count(CopyQuestions.IsReportedWhole);
        if (whole == states.Count)
            return PublicCheck.Copy.Good(whole == 1 ? "Its copy is stored." : Invariant($"Its {whole} shards are stored."));
        if (whole > 0)
            return PublicCheck.Copy.Warning(Invariant($"Only {whole} of its {states.Count} shards are known to be stored."), Cure);
        return states.Contains(CopyState.Unknown)
            ? PublicCheck.Copy.Unknown("The peer did not report whether its copy is stored.", Cure)
            : PublicCheck.Copy.Failed("It has no whole copy.", Cure);
    }

    /// <summary>Returns the verdict on a peer. Only findings that are all good give a yes.</summary>
    public static PublicVerdict Judge(IReadOnlyList<PublicFinding> findings)
    {
        if (findings is [{ State: PublicCheckState.Good } only] && only.Check == PublicCheck.Network.Name)
            return PublicVerdict.Private;

        // IPFS nodes can fetch without an address for browsers.
        var states = findings.Where(static each => each.Check != PublicCheck.Browsers.Name).Select(static each => each.State).ToList();
        return states.Contains(PublicCheckState.Failed) ? PublicVerdict.No
            : states.Contains(PublicCheckState.Unknown) ? PublicVerdict.Unknown
            : findings.All(static each => each.State == PublicCheckState.Good) ? PublicVerdict.Yes
            : PublicVerdict.Partly;
    }

    /// <summary>Returns the verdict on one copy of a peer, whatever the state of its other shards.</summary>
    public static PublicVerdict JudgeCopy(IReadOnlyList<PublicFinding> findings, CopyState state) =>
        Judge([.. findings.Select(each => each.Check == PublicCheck.Copy.Name ? CheckCopies([state]) : each)]);

    private static PublicFinding DescribeSilence(PeerExposure report) => report.Failure switch
    {
        PeerFailure.Unsupported => PublicCheck.Ipfs.Unknown(
            "The peer runs an older version, such as IPFS Cluster v1.1.6, which cannot report on its IPFS daemon.", "Upgrade the peer."),
        PeerFailure.NotTrusted => PublicCheck.Ipfs.Unknown(
            "The peer does not trust the contacted one, and so tells it nothing.", "Run the check through a trusted peer."),
        null => PublicCheck.Ipfs.Unknown(
            $"Its IPFS daemon could not be asked: {PublicCheck.Cut(report.Error)}", "Run \"ipfs-cluster-service doctor\" on that machine."),
        _ => PublicCheck.Ipfs.Unknown(
            $"The peer did not respond: {PublicCheck.Cut(report.Error)}", "Start the peer if it is down, and check again."),
    };

    private static PublicFinding CheckNetwork(V1.ExposedNetwork network) => network switch
    {
        V1.ExposedNetwork.Private => PublicCheck.Network.Good("It was set up to stay outside the public IPFS network."),
        V1.ExposedNetwork.Local => PublicCheck.Network.Failed(
            "Kubo listens only on this machine. It has no swarm key, so a node to which it connects by itself can still fetch from it.",
            "That is intended with --ipfs-network local. For another network, set up a new peer."),
        V1.ExposedNetwork.PresumedPrivate => PublicCheck.Network.Unknown(
            "Its IPFS daemon does not use the public bootstrap nodes, and its API does not tell whether it has a swarm key. "
            + "Without one, any node that reaches it can fetch content.",
            "To keep strangers out, give it a swarm.key and start it with LIBP2P_FORCE_PNET=1. "
            + "If it should be public, run \"ipfs bootstrap add auto\" and restart it."),
        _ => PublicCheck.Network.Unknown(
            "Its IPFS daemon does not show its settings, so its network is unknown.", "Allow the command config/show in Kubo's API."),
    };

    private static PublicFinding CheckDht(V1.Exposure exposure) => exposure switch
    {
        { HasDhtPeers: false } => PublicCheck.Dht.Unknown(
            "Kubo does not report on the DHT.", "Set Routing.Type to auto in Kubo. \"ipfs stats dht wan\" shows its error."),
        { DhtPeers: <= 0 } => PublicCheck.Dht.Failed("Kubo knows no node of the public DHT.", JoinCure),
        _ => PublicCheck.Dht.Good(Invariant($"Kubo is in the public DHT, and knows {exposure.DhtPeers} of its nodes.")),
    };

    private static PublicFinding CheckAnnouncements(V1.Exposure exposure)
    {
        var check = PublicCheck.Announcements;
        if (PublicCheck.Cut(exposure.SilencingSetting) is { Length: > 0 } setting)
            return check.Failed($"The setting {setting} keeps Kubo from announcing its pins.", "Remove that setting, and restart Kubo.");
        return exposure.Announcements switch
        {
            null => check.Unknown(
                "Kubo does not report on its announcements.",
                "Set Provide.DHT.SweepEnabled to true in Kubo. \"ipfs provide stat\" shows what it reports."),
            { IsOnline: false } => check.Failed("Kubo announces nothing, because it does not reach the DHT.", JoinCure),
            { OverdueRegions: > 0 } late => check.Warning(
                Invariant($"Kubo is late in renewing its announcements for {late.OverdueRegions} of {late.Regions} regions of the DHT."),
                LagCure),
            { WaitingCids: <= 0 } => check.Good("No CID waits to be announced."),
            { CidsPerMinute: > 0 } queue => CheckLag(queue.WaitingCids, Math.Ceiling(queue.WaitingCids / queue.CidsPerMinute)),
            var queue => check.Warning(Invariant($"CIDs that wait to be announced: {queue.WaitingCids}. The speed is unknown."), LagCure),
        };
    }

    private static PublicFinding CheckLag(long waiting, double minutes)
    {
        var message = Invariant($"Announcements lag by about {minutes:F0} min. CIDs that wait: {waiting}.");
        return minutes <= MaxLagMinutes ? PublicCheck.Announcements.Good(message) : PublicCheck.Announcements.Warning(message, LagCure);
    }
}
