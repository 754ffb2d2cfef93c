using System.Globalization;
using Cluster.Model.PinningService;
using Cluster.Pinset.History;
using Cluster.Pinset.SystemRecords;

namespace Cluster.Consensus.Undo;

/// <summary>
/// Keeps what a restore brings back from a later user of the same name. Pins belong to a name, so those of the removed user come back under
/// a name of their own, which is listed, handed over and removed like that of any removed user. Does no I/O.
/// </summary>
public static class NamesakeRule
{
    /// <summary>With the suffix, a name then has the 64 characters that a user's name may have.</summary>
    private const int MaxKeptLength = 41;

    /// <summary>Returns the name that stands for the users who had the name of a present user before, and stays the same.</summary>
    public static string GetFormerName(User present) => string.Create(
        CultureInfo.InvariantCulture,
        $"{present.Name[..Math.Min(present.Name.Length, MaxKeptLength)]}+before-{present.Created.UtcDateTime:yyyyMMdd'T'HHmmss}");

    /// <summary>Returns a removed request with the owner to whom it comes back.</summary>
    /// <remarks>A peer that was down dates a removal to its return, so after a known namesake the age of the request decides.</remarks>
    public static RemovedRequest Assign(RemovedRequest removed, AccessList access) =>
        access.Users.GetValueOrDefault(removed.Request.Owner) is { AdoptsPins: false } user
        && ((removed.RemovedAt < user.Created && IsOlder(removed.Request, user)) || IsOfKnownNamesake(removed.Request, user))
            ? removed with { Request = removed.Request with { Owner = GetFormerName(user) } }
            : removed;

    /// <summary>Dates an older request to the creation of the present user, so that it no longer counts as a namesake's.</summary>
    public static PinningRequest Adopt(PinningRequest request, AccessList access) =>
        access.Users.GetValueOrDefault(request.Owner) is { } user && !(request.OwnedSince >= user.Created)
            ? request with { HandoverMilliseconds = user.Created.ToUnixTimeMilliseconds() + 1 }
            : request;

    /// <summary>Returns whether a name had a request before the creation of a user who is known to have had a namesake.</summary>
    public static bool IsOfKnownNamesake(PinningRequest request, User user) => user.FollowsNamesake && request.OwnedSince < user.Created;

    private static bool IsOlder(PinningRequest request, User user) => request.Id.Created.ToDateTimeOffset() < user.Created;
}
