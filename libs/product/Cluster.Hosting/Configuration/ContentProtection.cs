using Cluster.Contracts.Api.V1;
using Cluster.Model;
using Cluster.Model.Configuration;
using InviteProtections = Cluster.Contracts.V1.InviteProtections;

namespace Cluster.Hosting.Configuration;

/// <summary>Reads the settings that protect content, and carries them to a new peer in an invite. Does no I/O.</summary>
public static class ContentProtection
{
    /// <summary>Returns the readers to whom the peer's content gateway serves pins.</summary>
    public static GatewayAccess GetAccess(ClusterConfiguration configuration) => configuration switch
    {
        { RunsContentApi: false } => GatewayAccess.Off,
        { ContentApi.Serve: ServedContent.Sites } => GatewayAccess.Sites,
        { ContentApi.NeedsKey: true } => GatewayAccess.Keys,
        { ContentApi.IsExplicitlyOpen: true } => GatewayAccess.Open,
        _ => GatewayAccess.OpenByDefault,
    };

    /// <summary>Returns the protections of an inviting peer. That peer may be open while the rest of its cluster asks for keys.</summary>
    public static InviteProtections Export(ClusterConfiguration configuration, bool anyPeerNeedsKey) => new()
    {
        ContentNeedsKey = anyPeerNeedsKey || configuration.ContentNeedsKey,
        Serve = configuration.ContentApi.Serve switch { ServedContent.Sites => "sites", ServedContent.Pins => "pins", _ => "" },
        PinOnlyOnTrustedPeers = configuration.Cluster.PinOnlyOnTrustedPeers,
        UnpinGraceSeconds = ToSeconds(configuration.Replicas.UnpinGrace),
        UnpinHistorySeconds = ToSeconds(configuration.Replicas.UnpinHistory),
        ReleaseDelaySeconds = ToSeconds(configuration.Replicas.ReleaseDelay),
    };

    /// <summary>Adds the protections of an invite to the defaults of a new peer. It never weakens a default.</summary>
    public static ClusterConfiguration Apply(ClusterConfiguration defaults, InviteProtections invite, bool isFollower) => defaults with
    {
        Cluster = defaults.Cluster with { PinOnlyOnTrustedPeers = invite.PinOnlyOnTrustedPeers },

        // A follower accepts no keys, so it can keep pins private only by serving none.
        ContentApi = defaults.ContentApi with
        {
            NeedsKey = invite.ContentNeedsKey && !isFollower,
            Serve = invite.Serve == "sites" || (invite.ContentNeedsKey && isFollower) ? ServedContent.Sites
                : invite.Serve == "pins" ? ServedContent.Pins
                : null,
        },
        Replicas = defaults.Replicas with
        {
            UnpinGrace = Max(defaults.Replicas.UnpinGrace, invite.UnpinGraceSeconds),
            UnpinHistory = Max(defaults.Replicas.UnpinHistory, invite.UnpinHistorySeconds),
            ReleaseDelay = Max(defaults.Replicas.ReleaseDelay, invite.ReleaseDelaySeconds),
        },
    };

    private static uint ToSeconds(GoDuration duration) => uint.CreateSaturating(duration.ToTimeSpan().TotalSeconds);

    private static GoDuration Max(GoDuration duration, uint seconds) =>
        seconds > ToSeconds(duration) ? GoDuration.FromSeconds(seconds) : duration;
}
