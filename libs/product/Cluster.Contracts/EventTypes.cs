using Grpc.Core;

namespace Cluster.Contracts;

/// <summary>The values of <c>Event.type</c>.</summary>
public static class EventTypes
{
    /// <summary>A pin is new or has changed.</summary>
    public const string PinAdded = "pin.added";

    /// <summary>A pin was removed.</summary>
    public const string PinRemoved = "pin.removed";

    /// <summary>A pin has reached its minimum of copies.</summary>
    public const string PinReplicated = "pin.replicated";

    /// <summary>A peer could not fetch a pin that has not reached its minimum yet.</summary>
    public const string PinFailed = "pin.failed";

    /// <summary>A pin is below its minimum because a copy is lost, damaged or away.</summary>
    public const string PinDegraded = "pin.degraded";

    /// <summary>A peer has replaced the missing or corrupt blocks of its copy.</summary>
    public const string PinHealed = "pin.healed";

    /// <summary>A peer or its IPFS daemon has stopped responding.</summary>
    public const string PeerAway = "peer.away";

    /// <summary>Both respond again.</summary>
    public const string PeerBack = "peer.back";

    /// <summary>The pins that lacked a copy because a peer is away have enough copies again, without that peer.</summary>
    public const string PeerReplaced = "peer.replaced";

    /// <summary>The local peer has started again. It cannot record its own outage in any other way.</summary>
    public const string PeerRestarted = "peer.restarted";

    /// <summary>A trusted peer has become a member.</summary>
    public const string PeerJoined = "peer.joined";

    /// <summary>A member was removed, or has left after its drain.</summary>
    public const string PeerRemoved = "peer.removed";

    /// <summary>A maintenance of a peer has begun, or has got another end.</summary>
    public const string MaintenanceStarted = "peer.maintenance_started";

    /// <summary>It has expired or was cancelled.</summary>
    public const string MaintenanceEnded = "peer.maintenance_ended";

    /// <summary>An operator has started a long job.</summary>
    public const string JobStarted = "job.started";

    /// <summary>A long job has ended.</summary>
    public const string JobEnded = "job.ended";

    /// <summary>The <see cref="PinAdded"/> of a user with the role <c>pin</c>, as those see it who see all pins.</summary>
    public const string RequestAdded = "request.added";

    /// <summary>The same for <see cref="PinRemoved"/>.</summary>
    public const string RequestRemoved = "request.removed";

    /// <summary>The same for a request that was given up.</summary>
    public const string RequestFailed = "request.failed";

    /// <summary>A version of a site has become live.</summary>
    public const string SitePublished = "site.published";

    /// <summary>A version of a site did not get its copies, or its content was unpinned.</summary>
    public const string SiteFailed = "site.failed";

    /// <summary>Events are missing.</summary>
    public const string Reset = "reset";

    private static readonly string[] All =
    [
        PinAdded, PinRemoved, PinReplicated, PinFailed, PinDegraded, PinHealed, PeerAway, PeerBack, PeerReplaced, PeerRestarted, PeerJoined,
        PeerRemoved, MaintenanceStarted, MaintenanceEnded, JobStarted, JobEnded, RequestAdded, RequestRemoved, RequestFailed,
        SitePublished, SiteFailed, Reset,
    ];

    /// <summary>
    /// Returns the types that names of types and groups select, also in lists with commas. No name selects all but the
    /// <see cref="AuditTypes"/>, so that a receiver gets those only if they were named for it.
    /// </summary>
    /// <exception cref="RpcException">INVALID_ARGUMENT: a name is unknown.</exception>
    public static IReadOnlySet<string> Select(IEnumerable<string> names)
    {
        var types = new HashSet<string>();
        foreach (var name in names.SelectMany(list => list.Split(',', StringSplitOptions.TrimEntries)))
        {
            var found = All.Concat(AuditTypes.All).Where(type => type == name || type.StartsWith(name + ".", StringComparison.Ordinal))
                .ToArray();
            types.UnionWith(found.Length > 0
                ? found
                : throw InvalidArgument.Error(
                    $"unknown type of event \"{name[..Math.Min(name.Length, 40)]}\"; use {string.Join(", ", All)} or audit"));
        }

        types.UnionWith(types.Count == 0 ? All : [Reset]);
        return types;
    }
}
