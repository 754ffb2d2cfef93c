using Cluster.Consensus.Metrics;
using Cluster.Contracts.Api.V1;
using Cluster.Pinset;
using Grpc.Core;
using Ipld;

namespace Cluster.Consensus.Events;

/// <summary>The contract <c>EventService</c>.</summary>
internal sealed class EventApiService(
    PinStore state, EventFeed feed, OwnerEventIndex index, CopyDemand demand, WatchRunner watches, TimeProvider timeProvider,
    MetricCache metrics) : EventService.EventServiceBase
{
    private const int MaxEventsPerSummary = 256;

    private static readonly TimeSpan SummaryInterval = TimeSpan.FromSeconds(1);

    public override async Task<ListEventsResponse> ListEvents(ListEventsRequest request, ServerCallContext context)
    {
        var filter = CreateFilter(context, request.Types_, request.Cid);
        using var interest = filter.NeedsCopies ? demand.Register() : null;
        return await EventLister.ListAsync(state, index, request, filter, context.CancellationToken);
    }

    public override Task WatchEvents(
        WatchEventsRequest request, IServerStreamWriter<WatchEventsResponse> responseStream, ServerCallContext context) =>
        watches.RunAsync(context, cancellationToken => request.Summarize
            ? SummarizeAsync(request.Cursor, CreateFilter(context, request.Types_, request.Cid), responseStream, cancellationToken)
            : StreamAsync(request.Cursor, CreateFilter(context, request.Types_, request.Cid), responseStream, cancellationToken));

    private EventFilter CreateFilter(ServerCallContext context, IReadOnlyCollection<string> types, string text)
    {
        Cid cid = default;
        return text.Length == 0 || Cid.TryParse(text, out cid, out var error)
            ? EventFilter.Create(context.GetScope(), types, cid) with { PeerNames = metrics }
            : throw new ClusterException(ClusterErrorKind.InvalidArgument, $"invalid CID: {error}");
    }

    private async Task StreamAsync(
        string cursor, EventFilter filter, IServerStreamWriter<WatchEventsResponse> stream, CancellationToken cancellationToken)
    {
        await foreach (var (items, position) in feed.WatchAsync(cursor, filter, cancellationToken))
            await stream.WriteAsync(new() { Events = { items.Select(item => item.Event) }, Cursor = $"{position}" }, cancellationToken);
    }

    private async Task SummarizeAsync(
        string cursor, EventFilter filter, IServerStreamWriter<WatchEventsResponse> stream, CancellationToken cancellationToken)
    {
        var position = feed.Locate(cursor);
        using var interest = filter.NeedsCopies ? demand.Register() : null;
        await stream.WriteAsync(new() { Cursor = position.ToString() }, cancellationToken);
        for (; ; await feed.WaitAsync(position, filter, cancellationToken))
        {
            await Task.Delay(SummaryInterval, timeProvider, cancellationToken);
            var summary = new WatchEventsResponse();
            var end = state.Journal.End;
            do
            {
                cancellationToken.ThrowIfCancellationRequested();
                (var items, position) = await feed.ReadAsync(position, filter, cancellationToken);
                foreach (var (message, _) in items)
                {
                    summary.Counts[message.Type] = summary.Counts.GetValueOrDefault(message.Type) + 1;
                    if (!message.IsAboutPin())
                        summary.Events.Add(message);
                }
            }
            while (position.Offset < end.Offset && summary.Events.Count < MaxEventsPerSummary);
            summary.Cursor = position.ToString();
            if (summary.Counts.Count > 0)
                await stream.WriteAsync(summary, cancellationToken);
        }
    }
}
