using Cluster.Contracts;
using Cluster.Contracts.V1;
using Cluster.Hosting.Stores;
using Grpc.Core;
using Ipld;
using KuboRpc;

namespace Cluster.Connector.Blocks;

/// <summary>Creates checks that know which copies are still held, and where the files of the blocks are. Thread-safe.</summary>
/// <param name="index">The table.</param>
/// <param name="store">Lists the pins.</param>
/// <param name="tracker">Knows the numbers of the copies.</param>
/// <param name="timeProvider">Limits the calls to the tracker.</param>
/// <param name="getFileSize">See <see cref="HashCheck.GetFileSize"/>.</param>
public sealed class HashChecks(
    BlockIndex index, IKuboStore store, HeldCopyService.HeldCopyServiceClient tracker, TimeProvider timeProvider,
    Func<Multihash, long?>? getFileSize = null)
{
    private static readonly TimeSpan CallTimeout = TimeSpan.FromMinutes(1);

    /// <summary>The table.</summary>
    public BlockIndex Index => index;

    internal TimeProvider Time => timeProvider;

    /// <summary>Returns the length of a block's file; null if it has none.</summary>
    public static long? GetFileSize(BlockFolder folder, Multihash hash) =>
        new FileInfo(folder.GetPath(hash)) is { Exists: true } file ? file.Length : null;

    /// <summary>Begins a check.</summary>
    public HashCheck Create(HashTerms? terms, Func<int, Task>? onReadAsync = null, bool readsDisk = false) => new(index, terms)
    {
        ReadsDisk = readsDisk,
        IsHeldAsync = IsHeldAsync,
        GetFileSize = getFileSize,
        OnReadAsync = onReadAsync ?? (static _ => Task.CompletedTask),
    };

    /// <summary>The tracker may not know yet that a pin was removed by hand, so the IPFS daemon is asked too.</summary>
    private async Task<bool> IsHeldAsync(ulong copy, CancellationToken cancellationToken)
    {
        var options = new CallOptions(null, timeProvider.GetUtcNow().UtcDateTime + CallTimeout, cancellationToken);
        return await tracker.FindHeldCopyAsync(new() { Copy = copy }, options) is { Cid.IsEmpty: false } held
            && await store.FindPinAsync(held.Cid.ToCid(), held.Direct ? 0 : -1, cancellationToken) is var pin
            && (pin == KuboPinStatus.Recursive || (held.Direct && pin == KuboPinStatus.Direct));
    }
}
