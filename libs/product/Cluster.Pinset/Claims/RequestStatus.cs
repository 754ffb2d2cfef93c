using Cluster.Model;
using Cluster.Model.PinningService;

namespace Cluster.Pinset.Claims;

/// <summary>Decides whether a request has failed. Every API and every event takes the answer from here.</summary>
public static class RequestStatus
{
    /// <summary>The most earlier versions that a status names. It names the oldest, because the later ones may be unfinished.</summary>
    public const int MaxListedVersions = 10;

    /// <summary>The failure of a request whose content is not in the pinset.</summary>
    public const string Unpinned = "the content was unpinned by an administrator of the cluster; request it again to pin it";

    /// <summary>Returns why the cluster does not keep the content of a request; null if it does.</summary>
    /// <param name="request">The request.</param>
    /// <param name="content">The pin of its CID in the pinset; null if there is none.</param>
    public static string? GetFailure(PinningRequest request, Pin? content) =>
        request.Failure.Length > 0 ? request.Failure : content is null ? Unpinned : null;
}
