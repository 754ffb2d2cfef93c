using Cluster.Hosting.PublicApi;
using Google.Protobuf;
using V1 = Cluster.Contracts.V1;

namespace Cluster.Consensus.Figures;

/// <summary>Names the peers that reach each other only through a third. That is no problem, but it explains a slow transfer.</summary>
internal static class DetourNotes
{
    public const int MaxPerPeer = 16;

    private const int MaxNotes = 10;

    /// <summary>Returns one note for each pair, although both of its peers report the detour.</summary>
    public static IEnumerable<string> Find(IReadOnlyCollection<V1.PeerFigures> peers)
    {
        var names = peers.ToDictionary(static figures => figures.Peer.Id, static figures => figures.Peer.Name);
        var notes =
            from figures in peers
            from detour in figures.Counts?.Detours.Take(MaxPerPeer) ?? []
            where names.ContainsKey(detour.Peer) && names.ContainsKey(detour.Relay)
            let pair = string.Join(" and ", new[] { GetName(figures.Peer.Id), GetName(detour.Peer) }.Order(StringComparer.Ordinal))
            select $"{pair} have no direct connection, so {GetName(detour.Relay)} relays their traffic, which is slower. "
                + "Forward the ports 9096 and 4001 to one of them to avoid the detour.";
        return notes.Distinct().Order(StringComparer.Ordinal).Take(MaxNotes);

        string GetName(ByteString peer) => names[peer].Length > 0 ? names[peer] : ApiFields.FormatPeer(peer);
    }
}
