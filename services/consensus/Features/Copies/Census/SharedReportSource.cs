using System.Runtime.CompilerServices;
using Cluster.Consensus.PeerCalls;
using Cluster.Contracts;
using Google.Protobuf;
using Libp2p;
using V1 = Cluster.Contracts.V1;

namespace Cluster.Consensus.Census;

/// <summary>
/// Merges concurrent requests for the reports of given CIDs, so that hundreds of clients cause only a few calls to each peer. A caller
/// joins only a request that has not been sent yet, so its report is never older than its question. Thread-safe.
/// </summary>
internal sealed class SharedReportSource(ICopyReportSource source) : ICopyReportSource
{
    private const int MaxCallsPerPeer = 4;

    private readonly Lock _lock = new();

    /// <summary>The requests of each peer that has any, the oldest first.</summary>
    private readonly Dictionary<PeerId, List<SharedRequest>> _requests = [];

    public IAsyncEnumerable<V1.ReportCopiesResponse> ReadAsync(
        PeerId peer, V1.ReportCopiesRequest request, CancellationToken cancellationToken) =>
        request.Cids.Count == 0 ? source.ReadAsync(peer, request, cancellationToken) : ReadSharedAsync(peer, request, cancellationToken);

    private async IAsyncEnumerable<V1.ReportCopiesResponse> ReadSharedAsync(
        PeerId peer, V1.ReportCopiesRequest request, [EnumeratorCancellation] CancellationToken cancellationToken)
    {
        var shared = Join(peer, request);
        SendNext(peer);
        List<V1.ReportCopiesResponse> pages;
        try
        {
            pages = await shared.Pages.Task.WaitAsync(cancellationToken);
        }
        finally
        {
            Leave(peer, shared);
        }

        // The report may have the CIDs of other callers too, which a census skips.
        foreach (var page in pages)
            yield return page;
    }

    private SharedRequest Join(PeerId peer, V1.ReportCopiesRequest request)
    {
        lock (_lock)
        {
            if (!_requests.TryGetValue(peer, out var requests))
                _requests[peer] = requests = [];
            var shared = requests.Find(each => each.CanTake(request));
            if (shared is null)
                requests.Add(shared = new SharedRequest(request.Refresh, request.Expedite));
            shared.Cids.UnionWith(request.Cids);
            shared.Measure |= request.Measure;
            shared.Pause.UnionWith(request.Pause);
            shared.Resume.UnionWith(request.Resume);
            shared.CheckFirstFetch |= request.CheckFirstFetch;
            shared.Unfetched.UnionWith(request.Unfetched);
            shared.Callers++;
            return shared;
        }
    }

    /// <summary>Drops a request when its last caller has its result or has given up, which frees its place for the next one.</summary>
    private void Leave(PeerId peer, SharedRequest shared)
    {
        lock (_lock)
        {
            if (--shared.Callers > 0)
                return;
            _requests[peer].Remove(shared);
            if (_requests[peer].Count == 0)
                _requests.Remove(peer);
        }

        shared.Abandoned.SetResult();
        SendNext(peer);
    }

    private void SendNext(PeerId peer)
    {
        SharedRequest? next;
        lock (_lock)
        {
            next = _requests.GetValueOrDefault(peer)?.Take(MaxCallsPerPeer).FirstOrDefault(static each => !each.IsClosed);
            if (next is null)
                return;
            next.IsClosed = true;
        }

        // The outcome, whatever it is, goes to the callers.
        _ = SendAsync(peer, next);
    }

    private async Task SendAsync(PeerId peer, SharedRequest shared)
    {
        using var cancellation = new CancellationTokenSource();
        var reading = ReadWholeAsync(peer, shared, cancellation.Token);
        if (await Task.WhenAny(reading, shared.Abandoned.Task) != reading)
        {
            await cancellation.CancelAsync();
            await ((Task)reading).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            return;
        }

        // Queued requests would each wait for the same timeout, one after the other.
        if (reading.Exception?.InnerException is ClusterException { PeerError.Kind: PeerFailure.TimedOut } timeout)
            FailQueued(peer, timeout);
        shared.Pages.SetFromTask(reading);
    }

    private async Task<List<V1.ReportCopiesResponse>> ReadWholeAsync(PeerId peer, SharedRequest shared, CancellationToken cancellationToken)
    {
        var request = new V1.ReportCopiesRequest { Cids = { shared.Cids.OrderBy(static cid => cid.ToCid()) }, Refresh = shared.Refresh };
        request.Measure = shared.Measure;
        request.Expedite = shared.Expedite;
        request.Pause.Add(shared.Pause);
        request.Resume.Add(shared.Resume);
        request.CheckFirstFetch = shared.CheckFirstFetch;
        request.Unfetched.Add(shared.Unfetched);
        var pages = new List<V1.ReportCopiesResponse>();
        var entries = 0;
        await foreach (var page in source.ReadAsync(peer, request, cancellationToken))
        {
            pages.Add(page);
            entries += Math.Max(1, page.Copies.Count);

            // A report that goes on beyond any valid length counts as cut off.
            if (page.Complete || entries > CopyLimits.MaxCids + 1)
                break;
        }

        return pages;
    }

    private void FailQueued(PeerId peer, ClusterException error)
    {
        lock (_lock)
        {
            foreach (var queued in _requests.GetValueOrDefault(peer, []).Where(static each => !each.IsClosed))
            {
                queued.IsClosed = true;
                queued.Pages.SetException(error);
            }
        }
    }

    private sealed class SharedRequest(bool refresh, bool expedite)
    {
        public bool Refresh => refresh;

        public bool Expedite => expedite;

        public HashSet<ByteString> Cids { get; } = [];

        public HashSet<ByteString> Pause { get; } = [];

        public HashSet<ByteString> Resume { get; } = [];

        public HashSet<ByteString> Unfetched { get; } = [];

        public bool CheckFirstFetch { get; set; }

        public bool Measure { get; set; }

        public int Callers { get; set; }

        /// <summary>Whether it was sent or has failed, so that no caller may join it any more.</summary>
        public bool IsClosed { get; set; }

        public TaskCompletionSource<List<V1.ReportCopiesResponse>> Pages { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);

        public TaskCompletionSource Abandoned { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);

        public bool CanTake(V1.ReportCopiesRequest request) =>
            !IsClosed && request.Refresh == refresh && request.Expedite == expedite
            && Cids.Count + request.Cids.Count(cid => !Cids.Contains(cid)) <= CopyLimits.MaxCids;
    }
}
