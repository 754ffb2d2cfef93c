using System.Buffers.Binary;
using System.Security.Cryptography;
using System.Text;

namespace Cluster.Tracker.Share;

/// <summary>
/// Finds the ranks of updates whose sources the volunteer has never seen. That is usual after it was off for two updates, because the
/// pinset keeps nothing of a version that has come and gone. Does no I/O.
/// </summary>
public static class VersionMatcher
{
    public static ulong HashName(string name) =>
        name.Length == 0 ? 0 : BinaryPrimitives.ReadUInt64BigEndian(SHA256.HashData(Encoding.UTF8.GetBytes(name)));

    /// <summary>
    /// Gives each update the rank of the content with its name, or else of the held one that has most of its root's links. Any other
    /// update is skipped: it is no new content, so it may fill a gap but displaces nothing.
    /// </summary>
    /// <param name="updates">The updates, each together with its later versions. Their ranks are provisional.</param>
    /// <param name="known">The other pins, including those that have just left the pinset.</param>
    /// <returns>The updates that cannot be judged until their roots have been read.</returns>
    public static List<ShareEntry[]> Match(IReadOnlyList<ShareEntry[]> updates, IReadOnlyList<ShareEntry> known)
    {
        var ranksByName = known.Where(static pin => pin.Name != 0).ToLookup(static pin => pin.Name, static pin => pin.Rank);
        var ranksByLink = known.Where(static pin => pin.Choice != ShareChoice.Skipped)
            .SelectMany(static pin => pin.Links, static (pin, link) => (pin.Rank, Link: link)).Distinct()
            .ToLookup(static each => each.Link, static each => each.Rank);
        var namesakes = updates.CountBy(static versions => versions[0].Name).ToDictionary();
        List<ShareEntry[]> open = [];
        foreach (var versions in updates)
        {
            var first = versions[0];
            if (namesakes[first.Name] == 1 && ranksByName[first.Name].Distinct().ToList() is [var named])
                Inherit(versions, named);
            else if (ranksByLink.Count > 0 && first is { Size: 0, Failures: 0 })
                open.Add(versions);
            else if (first.Links.SelectMany(link => ranksByLink[link]).CountBy(static rank => rank).ToList() is [_, ..] shared)
                Inherit(versions, shared.MaxBy(static each => each.Value).Key);
            else
                Skip(versions);
        }

        return open;
    }

    private static void Inherit(ShareEntry[] versions, ulong rank) =>
        Array.ForEach(versions, pin => (pin.Rank, pin.IsMatched) = (rank, true));

    private static void Skip(ShareEntry[] versions)
    {
        foreach (var pin in versions.Where(static pin => pin.Choice == ShareChoice.Undecided))
            pin.Choice = ShareChoice.Skipped;
    }
}
