using System.Collections.Concurrent;
using Cluster.Contracts;
using Cluster.Contracts.V1;
using Cluster.IpfsUploads;
using Google.Protobuf;
using Grpc.Core;
using Ipld;
using KuboRpc;
using Declaration = Cluster.Contracts.V1.KeepUploadRequest.Types.Claim;

namespace Cluster.Connector.Uploads;

/// <summary>
/// Decides which pins keep the blocks of one upload from garbage collection until the tracker pins its roots. Not thread-safe.
/// </summary>
/// <remarks>
/// An upload reaches the IPFS daemon in one or more requests. Each request ends with an <i>anchor</i>, a node that links all of its blocks,
/// and with a <i>declaration</i> that asks this class what to pin. Every such pin is written to the journal first, so that the
/// <see cref="UploadPinSweeper"/> can find it if the add never reaches the pinset. The session also leases these CIDs in the
/// <see cref="PinGate"/> until it is disposed, so that the tracker does not change their pins in the middle of the upload.
/// </remarks>
internal sealed class UploadSession(
    IKuboStore client, UploadJournal journal, PinGate gate, UnsettledUploads unsettled, TimeProvider timeProvider) : IDisposable
{
    private const int MaxJournalEntries = 500_000;
    private const int MaxUploadIdLength = 64;
    private const int MaxConcurrentRoots = 8;

    /// <summary>The root of a journal entry for an anchor whose upload has not named its roots yet.</summary>
    private static Cid UnknownRoot => default;

    private readonly ConcurrentQueue<IDisposable> _leases = new();
    private readonly ConcurrentQueue<UploadPin> _entries = new();
    private readonly ConcurrentQueue<Cid> _knownRoots = new();
    private readonly HashSet<Cid> _leasedAnchors = [];

    /// <summary>Returns whether healing has removed the pin of a CID for a while.</summary>
    public Func<Cid, bool> IsSuspended { get; init; } = static _ => false;

    /// <summary>Whether the roots count as unpinned without asking the IPFS daemon.</summary>
    public bool SkipsPinLookups { get; set; }

    /// <summary>The sender's name of the upload; empty before its last declaration.</summary>
    public ByteString UploadId { get; private set; } = ByteString.Empty;

    /// <summary>The declared roots that the IPFS daemon had pinned before this upload.</summary>
    public IReadOnlyCollection<Cid> KnownRoots => _knownRoots;

    /// <summary>The entries that this upload has written to the journal.</summary>
    public IEnumerable<UploadPin> Entries => _entries;

    /// <summary>Returns the CIDs that the upload must pin at the end of its current request.</summary>
    /// <param name="declaration">The anchors of all requests so far. The declaration of the last request also names the roots.</param>
    /// <param name="cancellationToken">Cancels the declaration.</param>
    public async Task<IReadOnlyList<Cid>> DeclareAsync(Declaration declaration, CancellationToken cancellationToken)
    {
        Validate(declaration);
        UploadId = declaration.End?.UploadId ?? ByteString.Empty;
        Cid[] anchors = [.. declaration.Anchors.Select(static anchor => anchor.ToCid())];
        foreach (var anchor in anchors)
        {
            if (_leasedAnchors.Add(anchor))
                await LeaseAsync(anchor, cancellationToken);
        }

        if (declaration.End is { } end)
            return await DeclareLastRequestAsync(anchors, end, cancellationToken);

        // More blocks will follow, so only the anchor can keep those of this request.
        TryRecord(new UploadPin(anchors[^1], UnknownRoot, timeProvider.GetUtcNow()));
        return [anchors[^1]];
    }

    /// <summary>Ends the upload's holds. Its pins and their entries stay.</summary>
    public void Dispose()
    {
        while (_leases.TryDequeue(out var lease))
            lease.Dispose();
    }

    private void Validate(Declaration declaration)
    {
        if (declaration.Anchors.Count == 0
            || declaration.End is { Roots.Count: 0 or > UploadDeclarations.MaxRoots } or { UploadId.Length: > MaxUploadIdLength })
        {
            throw new RpcException(new Status(
                StatusCode.InvalidArgument,
                $"an upload needs an anchor, 1 to {UploadDeclarations.MaxRoots} roots and an ID of at most {MaxUploadIdLength} bytes"));
        }

        var newEntries = (long)declaration.Anchors.Count * (declaration.End?.Roots.Count ?? 1);
        if (journal.Count + newEntries > MaxJournalEntries)
        {
            throw new RpcException(new Status(
                StatusCode.ResourceExhausted, $"more than {MaxJournalEntries} uploads would wait to be pinned: try again later"));
        }
    }

    private async Task<IReadOnlyList<Cid>> DeclareLastRequestAsync(Cid[] anchors, UploadEnd end, CancellationToken cancellationToken)
    {
        var roots = end.Roots.Select(static root => root.ToCid()).Distinct();
        if (end.Pinning == UploadPinning.Unspecified)
        {
            // The user wants no pin. Holding the roots still restarts any pin that waits for these blocks, so that it finds them.
            foreach (var chunk in roots.Chunk(MaxConcurrentRoots))
                await Task.WhenAll(chunk.Select(root => LeaseAsync(root, cancellationToken)));
            journal.Update(_entries, static entry => entry with { IsAbandoned = true });
            return [];
        }

        var pins = new List<Cid?>();
        foreach (var chunk in roots.Chunk(MaxConcurrentRoots))
            pins.AddRange(await Task.WhenAll(chunk.Select(root => DeclareRootAsync(root, anchors, end, cancellationToken))));

        // The anchors of the earlier requests now have an entry for each root, which replaces the one without a root.
        foreach (var anchor in anchors)
            journal.Remove(anchor, UnknownRoot);
        return [.. pins.OfType<Cid>().Distinct()];
    }

    /// <summary>
    /// Returns the CID to pin for a root: the root itself, the last anchor, or null if the root is safely pinned already.
    /// </summary>
    private async Task<Cid?> DeclareRootAsync(Cid root, Cid[] anchors, UploadEnd end, CancellationToken cancellationToken)
    {
        var isBeingUnpinned = await LeaseAsync(root, cancellationToken);
        if (end.Pinning == UploadPinning.Candidates)
            unsettled.VoidChecks(root);
        else
            unsettled.Add(root, end.Sender, end.UploadId, end.SenderPinset, end.Kind);
        var entry = new UploadPin(root, root, timeProvider.GetUtcNow())
        {
            UploadId = end.UploadId.ToBase64(),
            Pinning = end.Pinning,
            Kind = end.Kind,
        };
        foreach (var earlierAnchor in anchors[..^1])
            TryRecord(entry with { Pin = earlierAnchor });

        // Candidates are only guesses at the root, and there may be thousands, so their pins are not looked up.
        var existing = end.Pinning == UploadPinning.Candidates || SkipsPinLookups ? default : await FindPinsAsync(root, cancellationToken);
        if (existing.RecursiveName is not null || IsSuspended(root))
            _knownRoots.Enqueue(root);

        // A pin on the root cannot be relied on if an unpin is about to remove it, or if it belongs to another upload that may yet fail.
        var isRootUndisputed = !isBeingUnpinned && journal.Get(root, root) is null;

        // Pinning it again would drop the name of the pin.
        if (isRootUndisputed && existing.RecursiveName is not null)
            return null;

        // Only an upload with all blocks can pin its root. A recursive pin would replace a direct one, which must outlive a failed add.
        var canPinRoot = isRootUndisputed && end.Pinning == UploadPinning.Roots && existing.DirectName is null;
        if (canPinRoot && TryRecord(entry))
            return root;

        TryRecord(entry with { Pin = anchors[^1], Name = existing.DirectName ?? "" });
        return anchors[^1];
    }

    /// <summary>Returns the names of the pins that a CID has. A name is empty for a pin without one, and null if there is no pin.</summary>
    private async Task<(string? RecursiveName, string? DirectName)> FindPinsAsync(Cid cid, CancellationToken cancellationToken)
    {
        var recursive = client.GetPinNameAsync(cid, direct: false, cancellationToken);
        var direct = client.GetPinNameAsync(cid, direct: true, cancellationToken);
        await Task.WhenAll(recursive, direct);
        return (await recursive, await direct);
    }

    /// <summary>Holds a CID until the session ends, and returns whether an unpin of it is still running.</summary>
    private async Task<bool> LeaseAsync(Cid cid, CancellationToken cancellationToken)
    {
        var (lease, isBeingUnpinned) = await gate.LeaseAsync(cid, cancellationToken);
        _leases.Enqueue(lease);
        return isBeingUnpinned;
    }

    /// <summary>Writes an entry to the journal. Returns false if another upload has written one for the same pin and root.</summary>
    private bool TryRecord(UploadPin entry)
    {
        if (!journal.TryAdd(entry))
            return false;
        _entries.Enqueue(entry);
        return true;
    }
}
