namespace Cluster.Model;

/// <summary>Whether IPFS pins the complete DAG or only its root block.</summary>
public enum PinMode
{
    Recursive = 0,
    Direct = 1,
}

/// <summary>Converts <see cref="PinMode"/> to and from names and depths.</summary>
public static class PinModes
{
    /// <summary>Returns <c>recursive</c> or <c>direct</c>.</summary>
    public static string ToText(this PinMode mode) => mode == PinMode.Direct ? "direct" : "recursive";

    /// <summary>Parses a name. Everything except <c>direct</c> is recursive, as in v1.1.6.</summary>
    public static PinMode Parse(ReadOnlySpan<char> name) => name is "direct" ? PinMode.Direct : PinMode.Recursive;

    /// <summary>Returns the depth of pins with this mode.</summary>
    public static int ToDepth(this PinMode mode) => mode == PinMode.Direct ? PinDepth.Direct : PinDepth.Recursive;
}

/// <summary>Depths of a pin: the number of levels of the DAG that are pinned.</summary>
public static class PinDepth
{
    /// <summary>The complete DAG.</summary>
    public const int Recursive = -1;

    /// <summary>Only the root block.</summary>
    public const int Direct = 0;

    /// <summary>Returns the mode for a depth. Only depth 0 is direct. The pinset stores the depth, not the mode.</summary>
    public static PinMode ToMode(int depth) => depth == Direct ? PinMode.Direct : PinMode.Recursive;
}
