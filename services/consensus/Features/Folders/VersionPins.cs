using Cluster.Consensus.Pinning;
using Cluster.Contracts;
using Cluster.Model;
using Cluster.Model.PinningService;
using Cluster.Pinset;
using Cluster.Pinset.SystemRecords;
using Ipld;

namespace Cluster.Consensus.Folders;

/// <summary>Decides which pins can be changed, and which options a new version gets. It only reads the snapshot.</summary>
internal static class VersionPins
{
    /// <summary>Returns the pin of a CID that a caller may read block by block and build on.</summary>
    /// <exception cref="ClusterException">The caller does not keep it, its holders do not have all of it, or it is denied.</exception>
    public static Pin GetWhole(PinStore state, StateSnapshot snapshot, PinScope scope, Cid cid)
    {
        var pin = BaseRule.Get(snapshot, scope, cid);
        if (!BaseRule.IsWhole(pin))
        {
            var text = $"{cid} is a direct pin or was added with --shard, and only a whole recursive pin can be changed or linked";
            throw new ClusterException(ClusterErrorKind.FailedPrecondition, text);
        }

        return state.Sites.Current.FindDenial(cid) is null
            ? pin
            : throw new ClusterException(
                ClusterErrorKind.Denied, ErrorCause.CidDenied, $"{Denials.Forbidden}an administrator has denied the CID {cid}");
    }

    /// <summary>Returns the pin whose options a new version inherits; null if the owner does not keep the CID.</summary>
    public static Pin? FindModel(StateSnapshot snapshot, string owner, Cid cid) =>
        FolderNames.FindClaim(snapshot, owner, cid) ?? (owner.Length == 0 ? snapshot.Find(cid) : null);

    /// <summary>Returns the options of a version that follows a pin: its copies, rule, metadata and expiry.</summary>
    public static PinOptions Inherit(StateSnapshot snapshot, FolderKey folder, Pin earlier)
    {
        var options = new PinOptions
        {
            Name = folder.Name,
            Replication = earlier.Options.Replication,
            ShardSize = earlier.Options.ShardSize,
            ExpireAt = earlier.Options.ExpireAt,
            Metadata = RequestedContent.Unmark(earlier).Options.Metadata,
            Base = earlier.Cid,
        };
        if (earlier.Options.Name == folder.Name)
            return options;

        // The labels of a borrowed pin belong to its name. Its rule stays, because that may be the folder's newest.
        var own = FindOwnOptions(snapshot, folder);
        var rule = (earlier.Options.Metadata ?? Metadata.Empty).Where(PlacementKeys.IsRuleEntry);
        var metadata = Metadata.From(KeepingRule.ListLabels(own ?? PinOptions.Default).Concat(rule));
        options = options with { Metadata = metadata.Count > 0 ? metadata : null };

        // A pin that the folder has never asked for says nothing about its life.
        if (own is null && earlier.Options.Name.Length > 0 && EndingRule.HasLostPin(snapshot, folder, earlier.Cid))
            return options with { ExpireAt = GoTime.Zero };

        // A pin add under another name may have weakened the pin, and says nothing about the folder. One without a name may mean it.
        if (own is null || earlier.Options.Name.Length == 0)
            return options;
        var kept = KeepingRule.KeepStrength(options, own);
        return kept.Replication.IsAllPeers && PlacementKeys.AreIn(kept.Metadata) ? kept with { Replication = options.Replication } : kept;
    }

    /// <summary>Returns the options of a change's version: those that it has asked for, or else those that it inherits.</summary>
    public static PinOptions GetOptions(StateSnapshot snapshot, FolderKey folder, Contracts.V1.NewVersion version, Pin earlier) =>
        version.Options?.ToModel() ?? Inherit(snapshot, folder, earlier);

    /// <summary>Returns the head of a history if it has no record yet; otherwise null.</summary>
    public static FolderVersion? FindUnrecorded(StateSnapshot snapshot, FolderHistory history) =>
        snapshot.Folders.Find(history.Key)?.FindById(history.Heads[0].Id) is null ? history.Heads[0] : null;

    /// <summary>Returns the options of the newest version whose pin has the name of its folder; null if there is none.</summary>
    private static PinOptions? FindOwnOptions(StateSnapshot snapshot, FolderKey folder) =>
        snapshot.Folders.Find(folder)?.Versions.Where(static version => !version.IsDropped)
            .Select(version => FolderNames.FindClaim(snapshot, version)?.Options)
            .FirstOrDefault(options => options?.Name == folder.Name);
}
