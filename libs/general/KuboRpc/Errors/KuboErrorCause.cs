namespace KuboRpc;

/// <summary>The cause of an error of the IPFS daemon. Callers decide by this value, and only show the text.</summary>
public enum KuboErrorCause
{
    /// <summary>None of the causes below.</summary>
    Other,

    /// <summary>The IPFS daemon has ended a running request because it is shutting down.</summary>
    ShuttingDown,

    /// <summary>The file system of the repository has no space left.</summary>
    DiskFull,

    /// <summary>The content does not fit below <c>Datastore.StorageMax</c>, so it was not fetched.</summary>
    NoRoom,

    /// <summary>The IPFS daemon has run out of file descriptors or memory, which says nothing about what it stores.</summary>
    OutOfResources,

    /// <summary>A pin has received no block for the whole of its timeout.</summary>
    NoProgress,

    /// <summary>The CID has no pin.</summary>
    NotPinned,

    /// <summary>The CID is pinned only as a part of another one.</summary>
    PinnedIndirectly,

    /// <summary>The CID has a recursive pin, which the requested pin cannot replace.</summary>
    PinnedRecursively,

    /// <summary>The source of a <c>pin/update</c> has no recursive pin.</summary>
    UpdateSourceNotPinned,

    /// <summary>A path names a link, a key or an index that does not exist, or continues below a file or a value.</summary>
    PathNotFound,

    /// <summary>An IPNS name or a DNSLink could not be resolved.</summary>
    NameNotFound,

    /// <summary>A path is malformed, or its root is not what its CID says.</summary>
    InvalidPath,

    /// <summary>A directory was read as a file.</summary>
    IsDirectory,

    /// <summary>The data is neither a file nor a directory.</summary>
    NotUnixFs,

    /// <summary>The CID is on Kubo's denylist, which refuses every command that names it.</summary>
    Blocked,

    /// <summary>A verification of the repository has run to its end, and has found corrupt blocks.</summary>
    CorruptBlocksFound,

    /// <summary>A dial has failed because <c>Swarm.AddrFilters</c> excludes the address.</summary>
    AddressFiltered,

    /// <summary>A stored block is corrupt, which the IPFS daemon notices with <c>Datastore.HashOnRead</c>.</summary>
    HashMismatch,

    /// <summary>A file system of the repository is read-only, as ext4 becomes after an error.</summary>
    ReadOnly,
}
