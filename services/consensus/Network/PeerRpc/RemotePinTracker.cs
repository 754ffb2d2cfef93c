using System.Runtime.CompilerServices;
using Cluster.Consensus.Clients;
using Cluster.Consensus.RawMessages;
using GoRpc;
using GoRpc.Msgpack;
using Ipld;
using Libp2p;
using V1 = Cluster.Contracts.V1;

namespace Cluster.Consensus.PeerRpc;

/// <summary>The tracker of another peer. Sequence numbers mean nothing there and are not sent.</summary>
internal sealed class RemotePinTracker(PeerId peer, PeerRpcClient calls, TimeProvider clock) : IPinTracker
{
    /// <summary>
    /// The list of all statuses in the order of the CIDs' bytes. v1.1.6 lacks it, and its <c>StatusAll</c> has another order, so that its lists must be sorted
    /// before they are merged.
    /// </summary>
    internal static readonly ServiceId SortedStatusAll = new("PinTracker", "StatusAllSorted");

    /// <summary>Time for which a peer counts as v1.1.6 after it rejected a method that v1.1.6 does not have. It may have been upgraded by then.</summary>
    private static readonly TimeSpan GoPeerTtl = TimeSpan.FromMinutes(10);

    private static readonly ServiceId StatusMethod = new("PinTracker", "Status");
    private static readonly ServiceId RecoverMethod = new("PinTracker", "Recover");
    private static readonly ServiceId StatusAllMethod = new("PinTracker", "StatusAll");
    private static readonly ServiceId RecoverAllMethod = new("Cluster", "RecoverAllLocal");

    private readonly StatusStreamClient _line = new(peer, calls, clock);

    // Time of the last rejection of such a method; 0 for never.
    private long _goPeerSince;

    /// <inheritdoc/>
    public async ValueTask<V1.PinInfo> StatusAsync(Cid cid, ulong atLeastSequence, CancellationToken cancellationToken)
    {
        if (!IsGoPeer())
        {
            try
            {
                return await _line.GetStatusAsync(cid, cancellationToken);
            }
            catch (ClusterException e) when (e.Kind == ClusterErrorKind.Unimplemented)
            {
                MarkGoPeer();
            }
        }

        return await calls.CallAsync(peer, StatusMethod, writer => writer.Cid(cid), ReadStatus, null, cancellationToken);
    }

    /// <inheritdoc/>
    public ValueTask<V1.PinInfo> RecoverAsync(Cid cid, ulong atLeastSequence, CancellationToken cancellationToken) =>
        calls.CallAsync(peer, RecoverMethod, writer => writer.Cid(cid), ReadStatus, null, cancellationToken);

    /// <inheritdoc/>
    public async IAsyncEnumerable<PinInfoPage> StatusAllAsync(
        int statusMask, ulong atLeastSequence, [EnumeratorCancellation] CancellationToken cancellationToken)
    {
        if (!IsGoPeer())
        {
            await using var sorted = PagesAsync(SortedStatusAll, writer => writer.Signed(statusMask), null, cancellationToken)
                .GetAsyncEnumerator(cancellationToken);
            if (await MoveNextAsync(sorted) is { } any)
            {
                for (; any; any = await sorted.MoveNextAsync())
                    yield return sorted.Current;
                yield break;
            }

            MarkGoPeer();
        }

        var pages = PagesAsync(StatusAllMethod, writer => writer.Signed(statusMask), calls.Limits.CollectTimeout, cancellationToken);
        await foreach (var page in PinInfoSorter.SortAsync(pages, cancellationToken))
            yield return page;
    }

    /// <inheritdoc/>
    public IAsyncEnumerable<PinInfoPage> RecoverAllAsync(ulong atLeastSequence, CancellationToken cancellationToken) =>
        PinInfoSorter.SortAsync(PagesAsync(RecoverAllMethod, null, calls.Limits.CollectTimeout, cancellationToken), cancellationToken);

    private static V1.PinInfo ReadStatus(ref MsgpackReader reader)
    {
        using var row = new PinInfoMsgpackReader();
        return V1.PinInfo.Parser.ParseFrom(row.Read(ref reader));
    }

    /// <summary>Reads the first page; null if the peer has no sorted list.</summary>
    private static async ValueTask<bool?> MoveNextAsync(IAsyncEnumerator<PinInfoPage> pages)
    {
        try
        {
            return await pages.MoveNextAsync();
        }
        catch (ClusterException e) when (e.Kind == ClusterErrorKind.Unimplemented)
        {
            return null;
        }
    }

    private void MarkGoPeer() => Volatile.Write(ref _goPeerSince, Math.Max(1, clock.GetTimestamp()));

    private bool IsGoPeer() => Volatile.Read(ref _goPeerSince) is var since and not 0 && clock.GetElapsedTime(since) < GoPeerTtl;

    private async IAsyncEnumerable<PinInfoPage> PagesAsync(
        ServiceId method, Action<MsgpackWriter>? argument, TimeSpan? silence, [EnumeratorCancellation] CancellationToken cancellationToken)
    {
        using var collector = new PageCollector();
        await foreach (var page in calls.ListAsync(peer, method, argument, collector, silence, cancellationToken))
            yield return page;
    }

    /// <summary>Pages of statuses in the form of the tracker's own.</summary>
    private sealed class PageCollector : IReplyCollector<PinInfoPage>, IDisposable
    {
        private const int MaxItems = 512;
        private const int MaxBytes = 256 << 10;

        private readonly PinInfoMsgpackReader _row = new();
        private readonly RawMessage _page = new(64 << 10);

        public int Count { get; private set; }

        public bool IsFull => Count >= MaxItems || _page.Length >= MaxBytes;

        public void Add(ref MsgpackReader value)
        {
            _page.Field(V1.TrackerStatusAllResponse.ItemsFieldNumber, _row.Read(ref value));
            Count++;
        }

        public PinInfoPage Take()
        {
            var page = new PinInfoPage(_page.Span.ToArray());
            _page.Clear();
            Count = 0;
            return page;
        }

        public void Dispose()
        {
            _row.Dispose();
            _page.Dispose();
        }
    }
}
