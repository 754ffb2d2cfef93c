using System.Collections.Immutable;
using System.Globalization;
using Ipld;

namespace Cluster.Pinset.SystemRecords;

/// <summary>The versions of one folder. Their records may arrive in any order, and one more costs logarithmic time. Immutable.</summary>
public sealed record FolderHistory(FolderKey Key)
{
    // The time only makes the order of two heads with one number plausible. Every peer comes to the same one.
    private static readonly ImmutableSortedSet<FolderVersion> NoVersions = ImmutableSortedSet.Create<FolderVersion>(
        Comparer<FolderVersion>.Create(static (a, b) => (b.Number, b.Created).CompareTo((a.Number, a.Created)) is not 0 and var order
            ? order
            : string.CompareOrdinal(a.Id, b.Id)));

    /// <summary>All versions, the highest number first, so that each comes before its parents.</summary>
    public ImmutableSortedSet<FolderVersion> Versions { get; private init; } = NoVersions;

    /// <summary>The versions that no other follows, in the same order. The name selects the first.</summary>
    public ImmutableSortedSet<FolderVersion> Heads { get; private init; } = NoVersions;

    private ImmutableDictionary<string, FolderVersion> ById { get; init; } = [];

    private ImmutableDictionary<string, int> ChildCounts { get; init; } = [];

    private ImmutableDictionary<string, string> IdsByRequest { get; init; } = [];

    public FolderVersion? FindById(string id) => ById.GetValueOrDefault(id);

    /// <summary>Returns the version that has a key among its <see cref="FolderVersion.Requests"/>; null if there is none.</summary>
    public FolderVersion? FindByRequest(string key) => IdsByRequest.TryGetValue(key, out var id) ? FindById(id) : null;

    /// <summary>Returns whether a text is the ID, the number or the CID of a version.</summary>
    public static bool Matches(FolderVersion version, string text) => CreateMatcher(text)(version);

    /// <summary>Lists the versions that have a text as their ID, number or CID, the newest first.</summary>
    public IEnumerable<FolderVersion> Select(string text) =>
        FindById(text) is { } version ? [version] : Versions.Where(CreateMatcher(text));

    internal FolderHistory With(FolderVersion version) => (this with
    {
        Versions = Versions.Add(version),
        ById = ById.Add(version.Id, version),
        IdsByRequest = IdsByRequest.SetItems(version.Requests.Select(key => KeyValuePair.Create(key, version.Id))),
        Heads = ChildCounts.ContainsKey(version.Id) ? Heads : Heads.Add(version),
    }).CountAsChild(version, 1);

    internal FolderHistory Without(FolderVersion version) => (this with
    {
        Versions = Versions.Remove(version),
        ById = ById.Remove(version.Id),
        IdsByRequest = IdsByRequest.RemoveRange(version.Requests.Where(key => IdsByRequest.GetValueOrDefault(key) == version.Id)),
        Heads = Heads.Remove(version),
    }).CountAsChild(version, -1);

    private static Func<FolderVersion, bool> CreateMatcher(string text)
    {
        _ = long.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out var number);
        var cid = Cid.TryParse(text, out var parsed, out _) ? parsed.ToV1() : default;
        return version => version.Id == text || version.Number == number || (cid.IsDefined && version.Cid.ToV1() == cid);
    }

    private FolderHistory CountAsChild(FolderVersion child, int step)
    {
        var counts = ChildCounts;
        var heads = Heads;
        foreach (var id in child.Parents)
        {
            var count = counts.GetValueOrDefault(id) + step;
            counts = count > 0 ? counts.SetItem(id, count) : counts.Remove(id);
            if (FindById(id) is { } parent)
                heads = count > 0 ? heads.Remove(parent) : heads.Add(parent);
        }

        return this with { ChildCounts = counts, Heads = heads };
    }
}
