using Cluster.Consensus.Metrics;
using Cluster.Contracts;
using Cluster.Pinset.Journal;
using Grpc.Core;
using V1 = Cluster.Contracts.V1;

namespace Cluster.Consensus.Events;

/// <summary>The contract <c>JournalService</c>.</summary>
internal sealed class JournalApiService(EventFeed feed, WatchRunner watches, MetricCache metrics) : V1.JournalService.JournalServiceBase
{
    public override Task WatchJournal(
        V1.WatchJournalRequest request, IServerStreamWriter<V1.WatchJournalResponse> responseStream, ServerCallContext context) =>
        watches.RunAsync(context, async cancellationToken =>
        {
            var filter = new EventFilter(EventTypes.Select(request.Types_)) { PeerNames = metrics };
            await foreach (var page in feed.WatchAsync(request.Cursor, filter, cancellationToken))
            {
                var response = new V1.WatchJournalResponse { Cursor = page.Position.ToString() };
                foreach (var (message, entry) in page.Items)
                    response.Items.Add(new V1.WatchJournalResponse.Types.Item { Event = message, Change = ToChange(entry) });
                await responseStream.WriteAsync(response, cancellationToken);
            }
        });

    private static V1.StateChange? ToChange(JournalEntry entry) =>
        entry.Sequence == 0 ? null
        : entry.Kind == JournalKind.Removed ? new() { Sequence = entry.Sequence, Removed = V1.Pin.Parser.ParseFrom(entry.Body.Span) }
        : new() { Sequence = entry.Sequence, Put = V1.Pin.Parser.ParseFrom(entry.Body.Span) };
}
