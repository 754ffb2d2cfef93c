using Cluster.Consensus.Replication;
using Cluster.Model;
using Cluster.Model.PinningService;
using Cluster.Pinset.SystemRecords;

namespace Cluster.Consensus.Pinning;

/// <summary>The reason for a <see cref="PinIntent"/>. A switch that lacks one of the cases does not compile.</summary>
public closed record IntentPurpose
{
    /// <summary>A <c>pin add</c>, or a <c>pin update</c> if the options name a source.</summary>
    public sealed record ByCid : IntentPurpose
    {
        public static ByCid Instance { get; } = new();

        /// <summary>Whether a pin that exists is treated as by an upload, instead of getting the new options.</summary>
        public bool OnlyStrengthens { get; init; }
    }

    /// <summary>A change of some options of the party's pin.</summary>
    /// <param name="Timestamp">The time of that pin, which it keeps.</param>
    public sealed record Edit(GoTime Timestamp) : IntentPurpose;

    /// <summary>The root of an upload, whether it was sent whole, as a delta or in pieces.</summary>
    /// <param name="Bytes">The bytes of its last request, or 0 if they were not counted.</param>
    public sealed record Upload(long Bytes) : IntentPurpose
    {
        /// <summary>Whether the pin must become newer than a base of the same name, even if the user has it already.</summary>
        public bool FollowsBase { get; init; }
    }

    /// <summary>A piece of an unfinished upload, which a hidden request keeps.</summary>
    /// <param name="Key">The upload.</param>
    /// <param name="Bytes">The bytes of the piece.</param>
    public sealed record Piece(UploadKey Key, long Bytes) : IntentPurpose;

    /// <summary>The root of a change of a folder, before it has its copies.</summary>
    /// <param name="Bytes">The bytes of its new blocks.</param>
    public sealed record Change(long Bytes) : IntentPurpose;

    /// <summary>Content that its party keeps already, and that a change, a merge or a rollback makes the newest version.</summary>
    public sealed record Renewal : IntentPurpose;

    /// <summary>A version of a site, which a hidden request of the site's owner keeps.</summary>
    /// <param name="Site">The site.</param>
    /// <param name="Id">The ID of the version, and so of the request.</param>
    public sealed record SiteVersion(Site Site, PinningRequestId Id) : IntentPurpose;

    /// <summary>Removed claims from the history of unpins. The root is their last record.</summary>
    /// <param name="Requests">The requests that come back.</param>
    /// <param name="IsClaim">Whether the root comes back as the administrator's pin.</param>
    public sealed record Undo(IReadOnlyList<PinningRequest> Requests, bool IsClaim) : IntentPurpose;

    /// <summary>Claims from a backup, which may be those of several parties.</summary>
    /// <param name="Claims">Their records.</param>
    public sealed record Restore(StateOperation[] Claims) : IntentPurpose;
}
