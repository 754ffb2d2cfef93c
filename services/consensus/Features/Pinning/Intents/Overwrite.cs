namespace Cluster.Consensus.Pinning;

/// <summary>The effect of a write on a pin that its party has already. <see cref="KeepingRule"/> applies it.</summary>
public enum Overwrite
{
    /// <summary>It replaces all options, as <c>pin add</c> and an edit do.</summary>
    Replace,

    /// <summary>It only strengthens the pin, and sets the labels of its source, as <c>pin update</c> does.</summary>
    Update,

    /// <summary>It only strengthens the pin, and sets its labels unless the pin outlives it.</summary>
    Upload,

    /// <summary>Like an upload, but it leaves the labels of another name alone, because a version is found by its record.</summary>
    Version,
}
