namespace Cluster.Connector.Deletion;

/// <summary>What a collection demands of the nodes below a root, from the most to the least.</summary>
internal enum RootKind
{
    /// <summary>A recursive pin. As in Kubo, nothing is deleted unless the links of all its nodes are known.</summary>
    Pinned,

    /// <summary>Kubo's file system. It may lack nodes, but those that are stored must be readable.</summary>
    Linked,

    /// <summary>A root without a pin, such as that of a fetch. Any user can name one, so nothing below it stops a collection.</summary>
    Kept,
}
