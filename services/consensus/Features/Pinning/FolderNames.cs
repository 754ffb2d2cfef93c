using Cluster.Contracts;
using Cluster.Model;
using Cluster.Pinset;
using Cluster.Pinset.Claims;
using Cluster.Pinset.Search;
using Cluster.Pinset.SystemRecords;
using Ipld;

namespace Cluster.Consensus.Pinning;

/// <summary>The content that a text selects.</summary>
/// <param name="Cid">The root of the pin.</param>
/// <param name="Path">The rest of the text.</param>
/// <param name="Version">The version; null if the text begins with a CID.</param>
internal sealed record NamedContent(Cid Cid, string Path, FolderVersion? Version);

/// <summary>Decides what <c>NAME</c>, <c>NAME@VERSION</c> and a path below them mean to a caller. It only reads the snapshot.</summary>
internal static class FolderNames
{
    /// <summary>Resolves a text. What parses as a CID is a CID, and otherwise the longest name wins.</summary>
    /// <exception cref="ClusterException">Nothing has the name, or its version is missing or unpinned.</exception>
    public static NamedContent Resolve(StateSnapshot snapshot, string? owner, string text)
    {
        var first = text.Split('/', 2);
        if (Cid.TryParse(first[0], out var cid, out _))
            return new(cid, first.ElementAtOrDefault(1) ?? "", Version: null);
        if (Select(snapshot, owner ?? "", text) is { } found && FindClaim(snapshot, found.Version!) is not null)
            return found;

        // The snapshot may have the unpin of a change without its record.
        using var settled = snapshot.RetakeBetweenCommits();
        found = Select(settled, owner ?? "", text) ?? throw CreateUnknownError(text);
        return FindClaim(settled, found.Version!) is not null ? found : throw CreateUnpinnedError(found.Version!);
    }

    /// <summary>Returns the root that a name selects as the base of an upload; undefined if there is none, which is allowed.</summary>
    public static Cid FindBase(StateSnapshot snapshot, string? owner, string name)
    {
        try
        {
            return Resolve(snapshot, owner, name) is { Path: "", Version: not null } found ? found.Cid : default;
        }
        catch (ClusterException error) when (error.Cause is ErrorCause.NotPinned or ErrorCause.VersionUnpinned)
        {
            return default;
        }
    }

    /// <summary>
    /// Returns the history of a name; null if nothing has that name. If the name means a pin without a record, that pin is included as the
    /// version which the next change will record.
    /// </summary>
    public static FolderHistory? FindHistory(StateSnapshot snapshot, FolderKey key)
    {
        var recorded = snapshot.Folders.Find(key);
        if (key.Name.Length == 0 || HasPinnedVersion(snapshot, recorded))
            return recorded;

        // After all versions were unpinned, the name is free for a later pin. An earlier one would set the folder back.
        var since = recorded?.Versions[0].Created.ToUnixTimeSeconds() ?? long.MinValue;
        if (FindNewestPin(snapshot, key) is not { } pin
            || GetOrderTime(snapshot, key.Owner, pin) < since || recorded?.Versions.Any(version => version.Cid == pin.Cid) == true)
        {
            return recorded;
        }

        return snapshot.Folders.With(CreateFirstVersion(key, pin, [.. recorded?.Heads ?? []])).Find(key);
    }

    public static bool HasPinnedVersion(StateSnapshot snapshot, FolderHistory? history) =>
        history?.Versions.Any(version => !version.IsDropped && FindClaim(snapshot, version) is not null) == true;

    /// <summary>Returns the version as which a pin begins a history. Both sides of a partition come to the same one.</summary>
    public static FolderVersion CreateFirstVersion(FolderKey key, Pin pin, FolderVersion[] parents)
    {
        var id = FolderRecordCodec.CreateId([$"{pin.Cid}", .. parents.Select(static parent => parent.Id)]);
        var created = pin.Timestamp.UnixSeconds > 0 ? pin.Timestamp.ToDateTimeOffset() : DateTimeOffset.UnixEpoch;
        var first = new FolderVersion(key, id, pin.Cid, FolderVersionKind.First) { Author = pin.Author, Created = created };
        return first.After(parents);
    }

    /// <exception cref="ClusterException">Nothing has the name.</exception>
    public static FolderHistory GetHistory(StateSnapshot snapshot, FolderKey key) =>
        FindHistory(snapshot, key) ?? throw CreateUnknownError(key.Name);

    /// <summary>Returns the version that has a text as its ID, number or CID.</summary>
    /// <exception cref="ClusterException">There is none, or both sides of a partition have given that number.</exception>
    public static FolderVersion GetVersion(FolderHistory history, string text) =>
        history.Select(text).DistinctBy(static version => version.Cid.ToV1()).Take(2).ToList() switch
        {
            [var only] => only,
            [var one, var other] => throw new ClusterException(
                ClusterErrorKind.FailedPrecondition,
                $"two versions of \"{history.Key.Name}\" have the number {text}: give the ID {one.Id} or {other.Id}"),
            _ => throw new ClusterException(
                ClusterErrorKind.NotFound, ErrorCause.NotPinned, $"\"{history.Key.Name}\" has no version {text}: see 'folder versions'"),
        };

    /// <summary>Returns the owner's own pin of a version, without what other parties add to it; null if it is not pinned.</summary>
    public static Pin? FindClaim(StateSnapshot snapshot, FolderVersion version) => FindClaim(snapshot, version.Folder.Owner, version.Cid);

    /// <summary>Returns the own pin of a user, or with an empty owner that of the administrators; null if there is none.</summary>
    public static Pin? FindClaim(StateSnapshot snapshot, string owner, Cid cid) => snapshot.Find(cid) is not { } shown ? null
        : owner.Length == 0 ? ClaimRule.GetOwn(shown)
        : snapshot.Owned.FindNewest(owner, cid) is { Failure.Length: 0 } request ? request.ToOwnedPin(shown)
        : null;

    /// <summary>Lists the owner's own pins that have a name.</summary>
    public static IEnumerable<Pin> ListPins(StateSnapshot snapshot, FolderKey key)
    {
        var range = PinIndex.GetNameRange(key.Name, isPrefix: false);
        var claims = key.Owner.Length > 0
            ? PinIndex.ByName.ScanOwned(snapshot, range, key.Owner)
            : PinIndex.ByName.Scan(snapshot, range).Select(ClaimRule.GetOwn).OfType<Pin>();
        return claims.Where(claim => claim.Options.Name == key.Name && !SystemRecordKinds.IsRecord(claim.Cid.Bytes));
    }

    /// <summary>Returns the pin that a name means as long as it has no history; null if there is none.</summary>
    public static Pin? FindNewestPin(StateSnapshot snapshot, FolderKey key) =>
        ListPins(snapshot, key).MaxBy(claim => GetOrderTime(snapshot, key.Owner, claim));

    /// <summary>Returns the time that orders the pins of one name. A request keeps its timestamp when it gets another name.</summary>
    public static long GetOrderTime(StateSnapshot snapshot, string owner, Pin claim) =>
        Math.Max(claim.OrderTime, owner.Length == 0 ? 0 : snapshot.Owned.FindNewest(owner, claim.Cid)?.NamedSeconds ?? 0);

    public static ClusterException CreateUnpinnedError(FolderVersion version) => new(
        ClusterErrorKind.FailedPrecondition,
        ErrorCause.VersionUnpinned,
        $"version {version.Number} of \"{version.Folder.Name}\" is no longer pinned. Bring it back with 'pin restore {version.Cid}', "
        + "or choose a pinned version from 'folder versions' and make it the newest with 'folder rollback'");

    private static ClusterException CreateUnknownError(string text) =>
        new(ClusterErrorKind.NotFound, ErrorCause.NotPinned, $"you have no pin \"{text}\". 'pin ls' lists your pins");

    private static NamedContent? Select(StateSnapshot snapshot, string owner, string text)
    {
        ClusterException? missing = null;
        var ends = Enumerable.Range(1, text.Length).Where(end => end == text.Length || text[end] == '/');
        foreach (var end in ends.Take(ImportPath.MaxDepth).Reverse())
        {
            var name = text[..end];
            var path = text[Math.Min(end + 1, text.Length)..];
            if (FindHistory(snapshot, new(owner, name)) is { Heads: [var head, ..] })
                return new(head.Cid, path, head);
            var at = name.LastIndexOf('@');
            if (at <= name.LastIndexOf('/') || FindHistory(snapshot, new(owner, name[..at])) is not { } history)
                continue;
            try
            {
                var version = GetVersion(history, name[(at + 1)..]);
                return new(version.Cid, path, version);
            }
            catch (ClusterException error) when (error.Kind == ClusterErrorKind.NotFound)
            {
                // A shorter name may have a file with an @ in its name.
                missing ??= error;
            }
        }

        return missing is null ? null : throw missing;
    }
}
