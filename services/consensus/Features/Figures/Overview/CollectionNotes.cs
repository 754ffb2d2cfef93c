using Cluster.Hosting.PublicApi;
using Cluster.Model;
using V1 = Cluster.Contracts.V1;

namespace Cluster.Consensus.Figures;

/// <summary>Tells an operator about the garbage collections that IPFS daemons make themselves. Does no I/O.</summary>
public static class CollectionNotes
{
    /// <summary>A shorter collection is not worth a note once it has ended.</summary>
    private const ulong MinNotedSeconds = 10;

    /// <summary>The figures come from other peers, and must not overflow a duration.</summary>
    private const ulong MaxSeconds = uint.MaxValue;

    /// <summary>Returns a note for each peer whose IPFS daemon is collecting, or has needed a noticeable time for it.</summary>
    public static IEnumerable<string> Find(IEnumerable<V1.PeerFigures> peers)
    {
        foreach (var figures in peers)
        {
            if (figures.Counts?.Queue?.IpfsCollections is not { } collections)
                continue;
            var name = figures.Peer.Name.Length > 0 ? figures.Peer.Name : ApiFields.FormatPeer(figures.Peer.Id);
            var last = collections.LastLengthMs / 1000;
            if (collections.HasRunningSeconds)
            {
                yield return $"{name} has been collecting garbage for {Format(collections.RunningSeconds)}, and takes no content meanwhile."
                    + (collections.LastLengthMs > 0 ? $" Its last collection took {Format(last)}." : "");
            }
            else if (last >= MinNotedSeconds)
            {
                yield return $"The last garbage collection of {name} took {Format(last)}.";
            }
        }
    }

    private static string Format(ulong seconds) =>
        GoDuration.FromTimeSpan(TimeSpan.FromSeconds((long)Math.Min(seconds, MaxSeconds))).ToString();
}
