using Ipld;

namespace KuboRpc;

/// <summary>Finds the cause of an error in its text, which is all that Kubo reports. No other code may match these texts.</summary>
public static class KuboErrorClassifier
{
    private const string UnreadableLinksPrefix = "could not retrieve links for ";

    // The first match counts. Errors about paths come first, because they quote names that a user has chosen.
    private static readonly (KuboErrorCause Cause, string[] Texts)[] Known =
    [
        (KuboErrorCause.PathNotFound, ["no link named", "key not found", "wrong kind", "invalid segment"]),
        (KuboErrorCause.NameNotFound, ["could not resolve name", "DNSLink lookup"]),
        (KuboErrorCause.InvalidPath, ["protobuf: (PBNode)", "invalid path"]),
        (KuboErrorCause.Blocked, ["is blocked and cannot be provided"]),
        (KuboErrorCause.AddressFiltered, ["gater disallows"]),
        (KuboErrorCause.IsDirectory, ["this dag node is a directory"]),
        (KuboErrorCause.NotUnixFs, ["not unixfs node", "unknown node type"]),
        (KuboErrorCause.DiskFull, ["no space left on device", "disk quota exceeded", "not enough space", "ENOSPC"]),
        (KuboErrorCause.ReadOnly, ["read-only file system"]),
        (KuboErrorCause.OutOfResources, ["too many open files", "cannot allocate memory"]),

        // This client never reads the response of a request that it has cancelled, so "context canceled" is not its own doing.
        (KuboErrorCause.ShuttingDown,
        [
            "context canceled", "pinner closed", "promise channel was closed", "datastore closed", "pebble: closed", "leveldb: closed",
            "(likely shutdown)", "shutting down",
        ]),
        (KuboErrorCause.UpdateSourceNotPinned, ["not recursively pinned already"]),
        (KuboErrorCause.PinnedRecursively, ["already pinned recursively", "already recursively pinned"]),
        (KuboErrorCause.NotPinned, ["not pinned"]),
        (KuboErrorCause.PinnedIndirectly, ["is pinned indirectly"]),
        (KuboErrorCause.CorruptBlocksFound, ["verify complete"]),
        (KuboErrorCause.HashMismatch, ["block in storage has different hash"]),
    ];

    /// <summary>Returns the cause of an error message of the IPFS daemon.</summary>
    public static KuboErrorCause Classify(string message)
    {
        ArgumentNullException.ThrowIfNull(message);
        foreach (var (cause, texts) in Known)
        {
            foreach (var text in texts)
            {
                if (message.Contains(text, StringComparison.Ordinal))
                    return cause;
            }
        }

        return KuboErrorCause.Other;
    }

    /// <summary>Returns the block that an error of <c>repo/gc</c> names as missing or corrupt, or null for any other error.</summary>
    internal static Cid? FindUnreadableBlock(string message) =>
        message.StartsWith(UnreadableLinksPrefix, StringComparison.Ordinal)
        && Cid.TryParse(message[UnreadableLinksPrefix.Length..].Split(':', 2)[0], out var block, out _)
            ? block
            : (Cid?)null;

    /// <summary>Returns the block that an error names as not stored, or null for any other error.</summary>
    internal static Cid? FindMissingBlock(string message) =>
        message.Split("ipld: could not find ") is [_, var text] && Cid.TryParse(text, out var block, out _) ? block : (Cid?)null;

    /// <summary>Returns whether an error of <c>block/get</c> says that the block is not stored.</summary>
    internal static bool IsMissingBlock(string message) =>
        message.Contains("not found", StringComparison.Ordinal) || message.Contains("could not find", StringComparison.Ordinal);

    /// <summary>Returns the pin that an error of <c>block/rm</c> names as the holder of a block, or null for any other error.</summary>
    internal static Cid? FindHoldingPin(string message, Cid block) => message.Split(' ') switch
    {
        ["pinned", "via", var root] => KuboCidParser.Parse(root),
        ["pinned:", _] => block,
        _ => (Cid?)null,
    };
}
