namespace Cluster.Contracts;

/// <summary>The values of <c>Event.type</c> in the group <c>audit</c>, which only administrators see.</summary>
public static class AuditTypes
{
    /// <summary>A user was added.</summary>
    public const string UserAdded = "audit.user.added";

    /// <summary>The role or a limit of a user has changed.</summary>
    public const string UserChanged = "audit.user.changed";

    /// <summary>A user was removed.</summary>
    public const string UserRemoved = "audit.user.removed";

    /// <summary>A user was suspended.</summary>
    public const string UserSuspended = "audit.user.suspended";

    /// <summary>A suspension has ended, because its user was resumed or removed.</summary>
    public const string SuspensionEnded = "audit.user.suspension_ended";

    /// <summary>The pins, folders and sites of a user were handed over to another.</summary>
    public const string HandedOver = "audit.user.handed_over";

    /// <summary>A key was created, also by a rotation.</summary>
    public const string KeyCreated = "audit.key.created";

    /// <summary>A key was revoked, rotated, or removed with its user.</summary>
    public const string KeyRevoked = "audit.key.revoked";

    /// <summary>The first key has made all APIs require credentials.</summary>
    public const string ApisClosed = "audit.apis.closed";

    /// <summary>The APIs were opened again with the removal of the last user.</summary>
    public const string ApisOpened = "audit.apis.opened";

    /// <summary>A site was added.</summary>
    public const string SiteAdded = "audit.site.added";

    /// <summary>A setting of a site has changed.</summary>
    public const string SiteChanged = "audit.site.changed";

    /// <summary>A site was removed with its versions.</summary>
    public const string SiteRemoved = "audit.site.removed";

    /// <summary>A user has removed a version of a site.</summary>
    public const string VersionRemoved = "audit.site.version_removed";

    /// <summary>A CID was denied, or denied again with another reason.</summary>
    public const string DenialAdded = "audit.denial.added";

    /// <summary>A CID was allowed again.</summary>
    public const string DenialRemoved = "audit.denial.removed";

    /// <summary>All types of the group.</summary>
    public static IReadOnlyList<string> All { get; } =
    [
        UserAdded, UserChanged, UserRemoved, UserSuspended, SuspensionEnded, HandedOver, KeyCreated, KeyRevoked, ApisClosed, ApisOpened,
        SiteAdded, SiteChanged, SiteRemoved, VersionRemoved, DenialAdded, DenialRemoved,
    ];
}
