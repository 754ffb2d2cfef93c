namespace Cluster.Gateway.Adder;

/// <summary>The role of a request in an upload that leaves out known blocks.</summary>
public enum DeltaPart
{
    /// <summary>The request is an ordinary upload.</summary>
    None,

    /// <summary>With <c>format=piece</c>, it has leaves that are kept for a later request.</summary>
    Piece,

    /// <summary>With <c>format=delta</c>, it names the root and has the blocks that are neither in the base nor in a piece.</summary>
    Root,
}
