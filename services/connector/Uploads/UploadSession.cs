using System.Collections.Concurrent;
using Cluster.Contracts;
using Cluster.Contracts.V1;
using Cluster.IpfsUploads;
using Grpc.Core;
using Ipld;
using KuboRpc;

namespace Cluster.Connector.Uploads;

/// <summary>Chooses and journals the pins of one upload, and holds their CIDs until it is disposed. Not thread-safe.</summary>
internal sealed class UploadSession(KuboClient client, UploadJournal journal, PinGate gate, TimeProvider timeProvider) : IDisposable
{
    private const int MaxJournalEntries = 500_000;
    private const int MaxUploadIdLength = 64;
    private const int MaxConcurrentChecks = 8;

    private readonly ConcurrentQueue<IDisposable> _holds = new();
    private readonly ConcurrentQueue<UploadPin> _entries = new();
    private readonly HashSet<Cid> _anchors = [];

    /// <summary>The entries that this upload has written.</summary>
    public IEnumerable<UploadPin> Entries => _entries;

    /// <summary>Returns the CIDs that the upload must pin now.</summary>
    public async Task<IReadOnlyList<Cid>> ClaimAsync(KeepUploadRequest.Types.Claim claim, CancellationToken cancellationToken)
    {
        Validate(claim);
        Cid[] anchors = [.. claim.Anchors.Select(static anchor => anchor.ToCid())];
        foreach (var anchor in anchors.Where(_anchors.Add))
            _holds.Enqueue((await gate.HoldAsync(anchor, cancellationToken)).Hold);
        if (claim.End is not { } end)
        {
            TryAdd(new UploadPin(anchors[^1], default, timeProvider.GetUtcNow()));
            return [anchors[^1]];
        }

        var pins = new List<Cid>();
        foreach (var roots in end.Roots.Select(static root => root.ToCid()).Distinct().Chunk(MaxConcurrentChecks))
            pins.AddRange(await Task.WhenAll(roots.Select(root => ClaimRootAsync(root, anchors, end, cancellationToken))));

        if (end.Pinning == UploadPinning.Unspecified)
        {
            journal.Update(_entries, static entry => entry with { IsAbandoned = true });
            return [];
        }

        // The anchors of earlier requests have an entry for each root now.
        foreach (var anchor in anchors)
            journal.Remove(anchor, default);
        return [.. pins.Where(static pin => pin.IsDefined).Distinct()];
    }

    /// <inheritdoc/>
    public void Dispose()
    {
        // Pinning a large DAG takes long, and the record can only follow now. Candidates are compared with the time of their claim.
        var now = timeProvider.GetUtcNow();
        journal.Update(
            _entries.Where(entry => entry.Pinning != UploadPinning.Candidates && now - entry.Since > UploadPinSweeper.RecordDelay / 2),
            entry => entry with { Since = now });
        while (_holds.TryDequeue(out var hold))
            hold.Dispose();
    }

    private void Validate(KeepUploadRequest.Types.Claim claim)
    {
        if (claim.Anchors.Count == 0
            || claim.End is { Roots.Count: 0 or > UploadClaims.MaxRoots } or { UploadId.Length: > MaxUploadIdLength })
        {
            throw new RpcException(new Status(
                StatusCode.InvalidArgument,
                $"an upload needs an anchor, 1 to {UploadClaims.MaxRoots} roots and an ID of at most {MaxUploadIdLength} bytes"));
        }

        if (journal.Count + ((long)claim.Anchors.Count * (claim.End?.Roots.Count ?? 1)) > MaxJournalEntries)
        {
            throw new RpcException(new Status(
                StatusCode.ResourceExhausted, $"more than {MaxJournalEntries} uploads would wait to be pinned: try again later"));
        }
    }

    /// <summary>Returns the CID whose pin keeps a root; undefined if none is needed.</summary>
    private async Task<Cid> ClaimRootAsync(Cid root, Cid[] anchors, UploadEnd end, CancellationToken cancellationToken)
    {
        var (hold, isBeingRemoved) = await gate.HoldAsync(root, cancellationToken);
        _holds.Enqueue(hold);
        if (end.Pinning == UploadPinning.Unspecified)
            return default;
        var entry = new UploadPin(root, root, timeProvider.GetUtcNow()) { UploadId = end.UploadId.ToBase64(), Pinning = end.Pinning };
        foreach (var anchor in anchors[..^1])
            TryAdd(entry with { Pin = anchor });

        var names = end.Pinning == UploadPinning.Candidates
            ? new string?[2]
            : await Task.WhenAll(
                client.GetPinNameAsync(root, direct: false, cancellationToken),
                client.GetPinNameAsync(root, direct: true, cancellationToken));
        var (recursive, direct) = (names[0], names[1]);

        // The pin of another upload ends if that one fails.
        if (!isBeingRemoved && journal.Get(root, root) is null)
        {
            // Pinning again would drop the name.
            if (recursive is not null)
                return default;

            // A recursive pin would replace a direct one, which must outlive an add that fails.
            if (end.Pinning == UploadPinning.Roots && direct is null && TryAdd(entry))
                return root;
        }

        TryAdd(entry with { Pin = anchors[^1], Name = direct ?? "" });
        return anchors[^1];
    }

    private bool TryAdd(UploadPin entry)
    {
        if (!journal.TryAdd(entry))
            return false;
        _entries.Enqueue(entry);
        return true;
    }
}
