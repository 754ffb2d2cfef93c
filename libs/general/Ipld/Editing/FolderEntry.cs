namespace Ipld;

/// <summary>A stored file or directory, as its parent links it.</summary>
/// <param name="Cid">Its root.</param>
/// <param name="Size">The bytes of all its blocks, as the link states them. Whoever made the link may have forged that.</param>
public readonly record struct FolderEntry(Cid Cid, ulong Size);
