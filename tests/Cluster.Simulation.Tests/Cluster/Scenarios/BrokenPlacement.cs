using Cluster.Consensus.Allocation;
using Cluster.Consensus.Census;
using Cluster.Consensus.Pinning;
using Cluster.Model;
using Grpc.Core;
using Libp2p;
using V1 = Cluster.Contracts.V1;

namespace Cluster.Simulation.Tests.Clusters;

/// <summary>The parts that break placement rules and volunteers.</summary>
internal static class BrokenPlacement
{
    public sealed class RulelessAllocator(IPinAllocator inner) : IPinAllocator
    {
        /// <summary>Whether it overlooks only the rules of pins on all peers, which need no allocation.</summary>
        public bool OnlyOnAllPeers { get; init; }

        public IReadOnlyList<PeerId> Allocate(Pin pin, Pin? existing, IReadOnlyCollection<PeerId> excluded, long size = 0) =>
            inner.Allocate(OnlyOnAllPeers ? pin : PlacementKeys.Apply(pin), existing, excluded, size);

        public IReadOnlyList<PeerId>? TryAllocate(Pin pin, Pin? existing) => inner.TryAllocate(pin, existing);

        public PlacementRule GetRule(Pin? pin) => OnlyOnAllPeers && pin is { IsOnAllPeers: true } ? PlacementRule.None : inner.GetRule(pin);

        public PeerMetrics GetMetrics() => inner.GetMetrics();

        public bool IsEligible(PeerId peer) => inner.IsEligible(peer);

        public void Reserve(IReadOnlyList<PeerId> receivers, long size) => inner.Reserve(receivers, size);

        public void SetMeanSize(long size) => inner.SetMeanSize(size);
    }

    public sealed class RulelessCensus(ICopyCensus inner) : ICopyCensus
    {
        public Task<CensusSummary> TakeAsync(
            CensusQuery query, Func<PinCensus, ValueTask<bool>>? visit, CancellationToken cancellationToken) =>
            inner.TakeAsync(query with { Filter = count => query.Filter?.Invoke(Hide(count)) != false }, visit, cancellationToken);

        private static CopyCount Hide(CopyCount count) => count is { BreaksRule: true, Health: V1.PinHealth.Misplaced }
            ? count with { BreaksRule = false, Health = V1.PinHealth.Healthy }
            : count;
    }

    public sealed class ExceptionsOnlyReports(ICopyReportSource inner) : ICopyReportSource
    {
        public IAsyncEnumerable<V1.ReportCopiesResponse> ReadAsync(
            PeerId peer, V1.ReportCopiesRequest request, CancellationToken cancellationToken) =>
            inner.ReadAsync(peer, request, cancellationToken).Select(page =>
            {
                page.Header?.ListsGood = request.ListGood;
                return page;
            });
    }

    public sealed class ImaginedPublisher : V1.PublisherService.PublisherServiceBase
    {
        public override Task<V1.FindPublisherResponse> FindPublisher(V1.FindPublisherRequest request, ServerCallContext context) =>
            Task.FromResult(new V1.FindPublisherResponse { Alive = true });

        public override Task<V1.ConfirmDisplacedResponse> ConfirmDisplaced(V1.ConfirmDisplacedRequest request, ServerCallContext context) =>
            Task.FromResult(new V1.ConfirmDisplacedResponse
            {
                Confirmations = { request.Cids.Select(_ => new V1.Confirmation { Confirmed = true }) },
            });
    }
}
