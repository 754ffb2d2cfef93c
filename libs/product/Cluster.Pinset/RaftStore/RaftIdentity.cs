using System.Globalization;

namespace Cluster.Pinset.RaftStore;

/// <summary>The marks by which a pinset belongs to one Raft cluster. Terms and indexes are alike in all clusters.</summary>
/// <param name="ClusterId">The random number that the cluster committed; 0 until that entry is applied.</param>
/// <param name="IsOriginal">Whether the ID precedes all changes of the pinset. One that came with an upgrade does not.</param>
/// <param name="ImportHash">The hash of the imported pinset that the log continues; 0 if there is none.</param>
/// <param name="HasChanges">Whether the log has changed the pinset.</param>
public sealed record RaftIdentity(ulong ClusterId, bool IsOriginal, ulong ImportHash, bool HasChanges)
{
    /// <summary>The identity of an empty pinset, and of a peer that reports none. It conflicts with no other.</summary>
    public static RaftIdentity None { get; } = new(0, false, 0, false);

    /// <summary>Reads what <see cref="Format"/> wrote; null if it is something else. Ignores fields that later versions append.</summary>
    public static RaftIdentity? Parse(string text) =>
        text.Split(',') is [var id, ("0" or "1") and var original, var import, ("0" or "1") and var changes, ..]
        && ulong.TryParse(id, NumberStyles.AllowHexSpecifier, CultureInfo.InvariantCulture, out var clusterId)
        && ulong.TryParse(import, NumberStyles.AllowHexSpecifier, CultureInfo.InvariantCulture, out var importHash)
            ? new RaftIdentity(clusterId, original == "1", importHash, changes == "1")
            : null;

    /// <summary>Returns the form that peers send each other.</summary>
    public string Format() => $"{ClusterId:x16},{(IsOriginal ? 1 : 0)},{ImportHash:x16},{(HasChanges ? 1 : 0)}";

    /// <summary>Returns whether two pinsets cannot come from the same log, however far one of them lags.</summary>
    public bool ConflictsWith(RaftIdentity other) =>
        ClusterId != 0 && other.ClusterId != 0 ? ClusterId != other.ClusterId : Excludes(other) || other.Excludes(this);

    private bool Excludes(RaftIdentity other) =>
        (IsOriginal && other.HasChanges) || (ImportHash != 0 && other.ImportHash != ImportHash && other != None);
}
