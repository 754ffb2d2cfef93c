using Cluster.Contracts.V1;
using Ipld;

namespace Cluster.Connector.Uploads;

/// <summary>The pinset, as far as deletions depend on it.</summary>
public interface IPinsetReader
{
    /// <summary>Returns the record of a CID; null if it has none that makes a peer pin it.</summary>
    Task<PinRecord?> GetAsync(Cid cid, CancellationToken cancellationToken);

    /// <summary>Returns the roots that this peer keeps but its IPFS daemon does not pin, once the pinset has caught up.</summary>
    /// <param name="isOrdered">Whether an operator has ordered the collection.</param>
    /// <param name="cancellationToken">Cancels the listing.</param>
    /// <returns>Each root, and whether it is kept only if all its blocks are stored.</returns>
    IAsyncEnumerable<(Cid Root, bool IfWhole)> ListUnpinnedRootsAsync(bool isOrdered, CancellationToken cancellationToken);

    /// <summary>Returns those roots and the pinned ones, without asking the IPFS daemon for its pins.</summary>
    IAsyncEnumerable<(Cid Root, bool IfWhole)> ListKeptRootsAsync(CancellationToken cancellationToken);

    /// <summary>Merges the changes of a peer, and returns the uploads that it may still commit.</summary>
    Task<OpenUploads> SettleAsync(SettleUploadsRequest request, CancellationToken cancellationToken);

    /// <summary>Has uploads pinned whose records were lost with their sender. Returns the roots that must stay unsettled.</summary>
    Task<IReadOnlyList<Cid>> RecoverAsync(RecoverUploadsRequest request, CancellationToken cancellationToken);

    /// <summary>Has the tracker take the pins of uploaded roots over, although other pins fill its queue.</summary>
    Task ExpediteAsync(IReadOnlyList<Cid> roots, CancellationToken cancellationToken);

    /// <summary>Returns the roots whose uploads the deletion rule lets go.</summary>
    Task<IReadOnlyList<Cid>> JudgeAsync(JudgeUploadsRequest request, CancellationToken cancellationToken);

    /// <summary>Puts the uploads with pins of their own on the list of what holds space. Returns no ages if the tracker cannot.</summary>
    Task<NoteUploadsResponse> NoteUploadsAsync(NoteUploadsRequest request, CancellationToken cancellationToken);

    /// <summary>Notes the end of a garbage collection on that list, with its first error if it had one.</summary>
    Task NoteCollectionAsync(string failure, CancellationToken cancellationToken);

    /// <summary>Returns what holds space and how to end it, for the error of a full peer. Null if nothing is known to.</summary>
    Task<string?> FindSpaceUseAsync(CancellationToken cancellationToken);
}

/// <summary>A record of the pinset.</summary>
/// <param name="IsLocal">Whether the local peer is to pin it.</param>
/// <param name="MaxDepth">0 for a direct pin.</param>
public sealed record PinRecord(bool IsLocal, int MaxDepth);
