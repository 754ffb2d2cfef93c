using Cluster.Contracts.V1;
using Ipld;
using KuboRpc;

namespace Cluster.IpfsUploads;

/// <summary>An upload that may send blocks to the IPFS daemon until it is disposed. Not thread-safe.</summary>
public interface IAdmittedUpload : IImportPacer, IDisposable
{
    /// <summary>The roots of the last declaration that the IPFS daemon had pinned before this upload.</summary>
    IReadOnlyCollection<Cid> KnownRoots { get; }

    /// <summary>Returns the CIDs that the current request must pin. The connector has journalled them, and unpins none meanwhile.</summary>
    /// <param name="declaration">The anchors of all requests so far, and with the last request the roots.</param>
    /// <param name="isNewContent">Whether the IPFS daemon is known to lack every block of the roots, which can save look-ups.</param>
    /// <param name="cancellationToken">Cancelled with the upload.</param>
    Task<IReadOnlyList<Cid>> DeclareAsync(
        KeepUploadRequest.Types.Claim declaration, bool isNewContent, CancellationToken cancellationToken);

    /// <summary>Reports that the blocks are stored and pinned.</summary>
    Task CompleteAsync(KuboImportResult stored);

    /// <summary>Gives up the pins of the upload. It takes no token, because it must also run after a cancellation.</summary>
    /// <param name="fullDiskError">The error of the IPFS daemon if its disk is full, and otherwise empty.</param>
    /// <param name="hasDaemonFailed">Whether it has reported another error, so that it may be unable to write.</param>
    Task FailAsync(string fullDiskError, bool hasDaemonFailed = false);
}
