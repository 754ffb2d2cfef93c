namespace Ipld;

/// <summary>
/// A named set of import settings of IPIP-499, with which different programs give the same files the same CID. All profiles use SHA-256
/// and the balanced layout. Leaves are raw blocks with CID version 1.
/// </summary>
/// <param name="Name">The name, as Kubo has it.</param>
/// <param name="CidVersion">The version of the CIDs.</param>
/// <param name="Chunker">The specification of the chunker.</param>
/// <param name="Shape">The widths of the nodes.</param>
public sealed record ImportProfile(string Name, int CidVersion, string Chunker, DagShape Shape)
{
    private static readonly ImportProfile Legacy = new("unixfs-v0-2015", 0, "size-262144", new());

    /// <summary>The known profiles, the newest first.</summary>
    public static IReadOnlyList<ImportProfile> All { get; } =
        [new("unixfs-v1-2025", 1, "size-1048576", new() { MaxFileLinks = 1024, MeasuresBlocks = true }), Legacy];

    /// <summary>Returns the profile of a name or of Kubo's alias for it; null if there is none.</summary>
    public static ImportProfile? Find(string name) => name == "legacy-cid-v0" ? Legacy : All.FirstOrDefault(known => known.Name == name);
}
