namespace Cluster.Model.Configuration;

/// <summary>The values of <c>api.content.serve</c>. Each includes those before it.</summary>
public enum ServedContent
{
    /// <summary>The sites, under their names.</summary>
    Sites,

    /// <summary>Every pin, by its CID.</summary>
    Pins,

    /// <summary>Single blocks by their own CIDs, and routing.</summary>
    Blocks,

    /// <summary>Whatever the IPFS daemons store, such as a file inside a pin by its own CID, until it is collected as garbage.</summary>
    Stored,
}
