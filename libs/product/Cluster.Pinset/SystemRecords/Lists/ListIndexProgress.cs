namespace Cluster.Pinset.SystemRecords;

/// <summary>The state of the build of the <see cref="ListIndex"/>. The pinset changes meanwhile, so it is an estimate.</summary>
/// <param name="IsBuilt">Whether the index has all entries.</param>
/// <param name="BuiltRows">The pins and requests that the build has passed.</param>
/// <param name="Rows">The pins and requests in the pinset.</param>
public readonly record struct ListIndexProgress(bool IsBuilt, long BuiltRows, long Rows)
{
    /// <summary>A list indexes up to this many rows itself, which takes a fraction of a second.</summary>
    public const int MaxRowsOnDemand = 20_000;

    /// <summary>Whether so much is left that lists have to wait for the build in the background.</summary>
    public bool DelaysLists => !IsBuilt && Rows - BuiltRows > MaxRowsOnDemand;

    /// <summary>The part that is done. It is 100 only when the index is built.</summary>
    public int Percent => IsBuilt ? 100 : (int)Math.Min(99, BuiltRows * 100 / Math.Max(1, Rows));
}
