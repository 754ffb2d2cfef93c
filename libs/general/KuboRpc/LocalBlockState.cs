namespace KuboRpc;

/// <summary>The result of reading a block without fetching it.</summary>
public enum LocalBlockState
{
    /// <summary>The IPFS daemon lacks the block, or cannot read it.</summary>
    Missing,

    /// <summary>It has returned the stored bytes. Without <c>Datastore.HashOnRead</c> they may be corrupt.</summary>
    Read,

    /// <summary>It has the block, but withholds it because the bytes do not match the hash.</summary>
    Corrupt,
}
