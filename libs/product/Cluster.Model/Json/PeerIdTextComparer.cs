using Libp2p;

namespace Cluster.Model;

/// <summary>Sorts maps by the text of their peer IDs.</summary>
internal static class PeerIdTextComparer
{
    /// <summary>Returns the sorted list; the list itself if it is already sorted, which is the usual case.</summary>
    public static IReadOnlyList<KeyValuePair<PeerId, T>> Sorted<T>(IReadOnlyList<KeyValuePair<PeerId, T>> map)
    {
        for (var i = 1; i < map.Count; i++)
        {
            if (Compare(map[i - 1].Key, map[i].Key) > 0)
                return map.OrderBy(entry => entry.Key, Comparer<PeerId>.Create(Compare)).ToArray();
        }

        return map;
    }

    public static int Compare(PeerId left, PeerId right) => PeerIdTextCache.GetText(left).SequenceCompareTo(PeerIdTextCache.GetText(right));
}
