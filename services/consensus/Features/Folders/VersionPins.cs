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
    public static PinOptions Inherit(StateSnapshot snapshot, FolderKey folder, Pin earlier) => new()
    {
        Name = folder.Name,
        Replication = earlier.Options.Replication,
        ShardSize = earlier.Options.ShardSize,
        ExpireAt = earlier.Options.ExpireAt,
        Metadata = earlier.Options.Name == folder.Name
            ? RequestedContent.Unmark(earlier).Options.Metadata
            : FindOwnMetadata(snapshot, folder, earlier),
        Base = earlier.Cid,
    };

    /// <summary>Returns the head of a history if it has no record yet; otherwise null.</summary>
    public static FolderVersion? FindUnrecorded(StateSnapshot snapshot, FolderHistory history) =>
        snapshot.Folders.Find(history.Key)?.FindById(history.Heads[0].Id) is null ? history.Heads[0] : null;

    /// <summary>
    /// The labels of a borrowed pin belong to its name. Returns those of the newest version that has the folder's name instead, with the
    /// rule of the borrowed pin.
    /// </summary>
    private static Metadata? FindOwnMetadata(StateSnapshot snapshot, FolderKey folder, Pin borrowed)
    {
        var own = snapshot.Folders.Find(folder)?.Versions.Where(static version => !version.IsDropped)
            .Select(version => FolderNames.FindClaim(snapshot, version))
            .FirstOrDefault(claim => claim?.Options.Name == folder.Name);
        var rule = (borrowed.Options.Metadata ?? Metadata.Empty).Where(PlacementKeys.IsRuleEntry);
        var metadata = Metadata.From(KeepingRule.ListLabels(own?.Options ?? PinOptions.Default).Concat(rule));
        return metadata.Count > 0 ? metadata : null;
    }
}
