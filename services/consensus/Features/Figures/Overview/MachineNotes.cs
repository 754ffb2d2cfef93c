using Cluster.Contracts.Api.V1;

namespace Cluster.Consensus.Figures;

/// <summary>Tells of pins whose copies would all fail with one machine. That is no problem, because test clusters run that way.</summary>
public static class MachineNotes
{
    private const int MaxNames = 10;

    /// <summary>Returns the note, if there are such pins.</summary>
    /// <param name="pins">The number of pins that have several good copies, all on one machine.</param>
    /// <param name="peers">The peers of the cluster.</param>
    /// <param name="getMachine">Returns the machine of a peer; null if it is unknown.</param>
    public static IEnumerable<string> Find(long pins, IEnumerable<Peer> peers, Func<Libp2p.PeerId, string?> getMachine)
    {
        if (pins == 0)
            return [];
        var machines = peers.GroupBy(peer => getMachine(Libp2p.PeerId.Parse(peer.Id))).ToList();
        var names = machines.Where(static machine => machine.Key is not null && machine.Count() > 1)
            .Select(static machine => string.Join(", ", machine.Select(GetName).Order(StringComparer.Ordinal).Take(MaxNames)));
        var advice = machines.Count > 1
            ? "\"ipfs-cluster-ctl rebalance start\" spreads the pins that it may move."
            : "Add a peer on another machine.";
        return
        [
            $"All copies of {(pins == 1 ? "1 pin" : $"{pins} pins")} are on one machine "
            + $"({string.Join("; ", names.Order(StringComparer.Ordinal).Take(MaxNames))}). {advice}",
        ];

        static string GetName(Peer peer) => peer.Name.Length > 0 ? peer.Name : peer.Id;
    }
}
