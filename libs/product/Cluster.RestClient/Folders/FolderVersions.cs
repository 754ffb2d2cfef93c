using Cluster.Contracts.Api.V1;

namespace Cluster.RestClient;

/// <summary>The pins that have the name of a base and are not older than it, as of one moment. Immutable.</summary>
internal sealed class FolderVersions(Model.Pin basePin, string? author, IReadOnlyList<Pin> pins)
{
    /// <summary>Pins are dated to the second, so a version must be this much later than another to count as newer.</summary>
    public static readonly TimeSpan DatePrecision = TimeSpan.FromSeconds(1);

    public static Task<FolderVersions> ListAsync(ClusterClient client, Model.Pin earlier, CancellationToken cancellationToken) =>
        new FolderVersions(earlier, author: null, []).ListAgainAsync(client, cancellationToken);

    public async Task<FolderVersions> ListAgainAsync(ClusterClient client, CancellationToken cancellationToken)
    {
        var request = new ListPinsRequest { Name = basePin.Options.Name };
        if (!basePin.Timestamp.IsZero)
            request.StartTime = new() { Seconds = basePin.Timestamp.UnixSeconds };
        var found = new List<Pin>();
        for (var hasMore = request.Name.Length > 0; hasMore; hasMore = request.PageToken.Length > 0)
        {
            var page = await client.CallAsync<ListPinsResponse>(request, cancellationToken);
            found.AddRange(page.Pins);
            request.PageToken = page.NextPageToken;
        }

        // An administrator also sees the pins of users, whose names mean other folders.
        var own = author ?? found.Find(pin => pin.Cid == basePin.Cid.ToString())?.Author;
        return new(basePin, own, found.FindAll(pin => own is null || pin.Author == own || !pin.Owners.Contains(pin.Author)));
    }

    /// <summary>Returns a version that was pinned after an earlier list and is not known to build on a root; null without one.</summary>
    public Pin? FindRival(FolderVersions before, string root) => ListOthers(root).FirstOrDefault(pin => !before.Has(pin));

    /// <summary>Returns whether the name selects a root, or a version that builds on it.</summary>
    public bool IsNewest(string root) =>
        ListOthers(root).All(other => pins.Any(pin => pin.Cid == root && GetSecond(pin) > GetSecond(other)));

    /// <summary>Returns the time until a new pin would be newer than all of these. The limit covers a clock that is behind.</summary>
    public TimeSpan GetDelay(DateTimeOffset now)
    {
        var due = DateTimeOffset.FromUnixTimeSeconds(pins.Select(GetSecond).DefaultIfEmpty().Max()) + DatePrecision;
        return TimeSpan.FromTicks(Math.Clamp((due - now).Ticks, 0, DatePrecision.Ticks));
    }

    private static long GetSecond(Pin pin) => pin.CreateTime?.Seconds ?? 0;

    private bool Has(Pin version) => pins.Any(pin => pin.Cid == version.Cid && GetSecond(pin) == GetSecond(version));

    // After a return to an earlier version, the older pins that once built on it are other versions again.
    private IEnumerable<Pin> ListOthers(string root) => pins.Where(pin =>
        pin.Cid != root && !(pin.UpdatedCid == root && pins.All(own => own.Cid != root || GetSecond(own) < GetSecond(pin))));
}
