using Cluster.Consensus.Replication;
using Cluster.Consensus.Status;
using Cluster.Contracts;
using Cluster.Model;
using Cluster.Pinset.Claims;
using Cluster.Pinset.SystemRecords;
using Ipld;
using V1 = Cluster.Contracts.V1;

namespace Cluster.Consensus.PinningService;

/// <summary>Filter of a list of the Pinning Service API.</summary>
public sealed record PinningFilter
{
    /// <summary>Only these contents; empty: all.</summary>
    public IReadOnlyList<Cid> Cids { get; init; } = [];

    /// <summary>The name or a part of it; empty: any.</summary>
    public string Name { get; init; } = string.Empty;

    /// <summary>Comparison of the name.</summary>
    public V1.NameMatch Match { get; init; }

    /// <summary>Metadata that an entry must have.</summary>
    public IReadOnlyDictionary<string, string> Meta { get; init; } = Metadata.Empty;

    /// <summary>States wanted; empty: all.</summary>
    public IReadOnlySet<V1.PinningState> States { get; init; } = new HashSet<V1.PinningState>();

    /// <summary>First time, in microseconds since 1970.</summary>
    public long From { get; init; } = long.MinValue / 2;

    /// <summary>First time that is not included.</summary>
    public long To { get; init; } = long.MaxValue;

    /// <summary>Whether the state of an entry does not matter.</summary>
    public bool WantsAnyState => States.Count is 0 or 4;

    /// <summary>Whether entries in a state pass.</summary>
    public bool Wants(V1.PinningState state) => WantsAnyState || States.Contains(state);

    /// <summary>Whether an entry has the name and the metadata.</summary>
    public bool Matches(PinningEntry entry) => MatchesName(entry.Name) && MatchesMeta(entry.Meta);

    private bool MatchesName(string name) => Name.Length == 0 || Match switch
    {
        V1.NameMatch.Iexact => name.Equals(Name, StringComparison.OrdinalIgnoreCase),
        V1.NameMatch.Partial => name.Contains(Name, StringComparison.Ordinal),
        V1.NameMatch.Ipartial => name.Contains(Name, StringComparison.OrdinalIgnoreCase),
        _ => name == Name,
    };

    private bool MatchesMeta(Metadata metadata)
    {
        foreach (var (key, value) in Meta)
        {
            if (!metadata.TryGetValue(key, out var actual) || actual != value)
                return false;
        }

        return true;
    }
}

/// <summary>An entry with the status of its content.</summary>
/// <param name="Entry">The entry.</param>
/// <param name="Status">Its content on all peers.</param>
/// <param name="Content">Both in one word.</param>
/// <param name="Failure">Why the cluster does not keep the content of a request; null if it does.</param>
public readonly record struct PinningItem(PinningEntry Entry, V1.GlobalPinInfo Status, ContentState Content, string? Failure = null)
{
    /// <summary>The state in the words of the API.</summary>
    public V1.PinningState State => Content.Shown;
}

/// <summary>
/// Lists the entries of the Pinning Service API, the newest first. The page is read from the index of times, and each of its entries gets the
/// status that all peers report now. Entries beyond the page are only counted. Thread-safe.
/// </summary>
public sealed class PinningRequestList(
    IConsensus consensus, GlobalStatus statuses, UnfinishedContents unfinished, ContentHolders holders, ListIndexWorker index)
{
    private const int StatusesAtOnce = 64;

    // With the delegates, a page stays below the 4 MB that gRPC clients accept.
    private const int MaxPageBytes = 3 << 19;

    /// <summary>The newest entries that match, and the number of all that do.</summary>
    /// <exception cref="ClusterException">The filter names states, and that of an entry is unknown.</exception>
    public async Task<(ulong Count, IReadOnlyList<PinningItem> Items)> ListAsync(
        PinScope scope, PinningFilter filter, int limit, CancellationToken cancellationToken)
    {
        using var snapshot = await index.CreateSnapshotAsync(cancellationToken);
        var reader = new PinningEntryReader(snapshot, scope.Owner ?? string.Empty, filter, cancellationToken);
        var (entries, count) = await reader.ReadAsync(unfinished);
        var items = new List<PinningItem>();
        var candidates = new List<PinningEntry>();
        var bytes = 0;
        PinningEntry? beyond = null;
        foreach (var entry in entries.Take((int)Math.Min(count, int.MaxValue)))
        {
            bytes += PinProtobuf.Size(entry.Pin ?? entry.Request!.ToOwnedPin(null));
            if (items.Count == limit || (bytes > MaxPageBytes && items.Count + candidates.Count > 0))
            {
                beyond = entry;
                break;
            }

            candidates.Add(entry);
            if (candidates.Count == Math.Min(StatusesAtOnce, limit - items.Count))
                count -= await ResolveAsync(candidates, filter, items, cancellationToken);
        }

        count -= await ResolveAsync(candidates, filter, items, cancellationToken);
        if (beyond is not null)
            KeepTimesTogether(items, beyond);
        return ((ulong)count, items);
    }

    /// <summary>The status of an entry.</summary>
    public async Task<PinningItem> DescribeAsync(PinningEntry entry, CancellationToken cancellationToken)
    {
        if (entry.Request is { } request && RequestStatus.GetFailure(request, consensus.State.Find(request.Cid)) is { } failure)
        {
            // A request that was given up has no delegates. After an unpin, any peer may be the next to fetch.
            var peers = request.Failure.Length > 0 ? new() : await statuses.GetSharedAsync(entry.Cid, local: false, cancellationToken);
            return new PinningItem(entry, peers, new(V1.PinningState.Failed), failure);
        }

        var status = await statuses.GetSharedAsync(entry.Cid, local: false, cancellationToken);
        var state = status.InPinset && consensus.State.Find(entry.Cid) is { } pin
            ? holders.GetState(pin, [.. status.Peers.Select(static peer => (peer.Peer.ToPeerId(), (TrackerStatus)(int)peer.Status))])
            : new(V1.PinningState.Failed);
        return new PinningItem(entry, status, state);
    }

    /// <summary>Asks for the statuses of candidates and takes over those that are as wanted.</summary>
    /// <returns>How many are not: their state has changed since they were counted.</returns>
    private async Task<int> ResolveAsync(
        List<PinningEntry> candidates, PinningFilter filter, List<PinningItem> items, CancellationToken cancellationToken)
    {
        var described = await Task.WhenAll(candidates.Select(entry => DescribeAsync(entry, cancellationToken)));
        candidates.Clear();
        var wanted = described.Where(item => item.Content.Passes(filter, item.Entry.Cid)).ToList();
        items.AddRange(wanted);
        return described.Length - wanted.Count;
    }

    /// <summary>
    /// Clients go on before the time of the last item, and JavaScript keeps milliseconds of it. Items of one millisecond therefore stay on one
    /// page, if there are others on it.
    /// </summary>
    private static void KeepTimesTogether(List<PinningItem> items, PinningEntry beyond)
    {
        if (items.Count == 0 || items[^1].Entry.Microseconds / 1000 != beyond.Microseconds / 1000)
            return;
        var first = items.FindIndex(item => item.Entry.Microseconds / 1000 == beyond.Microseconds / 1000);
        if (first > 0)
            items.RemoveRange(first, items.Count - first);
    }
}
