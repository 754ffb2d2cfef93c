using System.Threading.Channels;
using Cluster.Contracts.Api.V1;
using Cluster.Gateway.Clients;
using Cluster.Gateway.PublicApi.Events;
using Cluster.Gateway.Tests.PublicApi;
using Cluster.Hosting;
using Cluster.Hosting.Clients;
using Cluster.Testing.Services;
using Grpc.Core;
using Microsoft.Extensions.Logging.Abstractions;

namespace Cluster.Gateway.Tests.Events;

public sealed class EventApiTests
{
    [Fact]
    public async Task A_stalled_watcher_loses_its_call_to_consensus_and_no_event()
    {
        using var timeout = new CancellationTokenSource(TimeSpan.FromMinutes(2));
        var source = new FakeEvents();
        await using var consensus = await GrpcTestServer.StartAsync(source);
        using var channels = new ServiceChannels(new ServiceEndpoints(Path.GetTempPath(), _ => "http://" + consensus.Channel.Target), null);
        var clients = new ServiceClients(channels, null!, TimeProvider.System, NullLogger.Instance);
        await using var api = await PublicApiFixture.StartAsync([new EventApi(clients).Service]);
        using var watch = new EventService.EventServiceClient(api.Channel).WatchEvents(new() { Cursor = "0" });

        var sent = await source.Ended.Reader.ReadAsync(timeout.Token);
        for (var expected = 1; expected <= sent + 1; expected++)
        {
            Assert.True(await watch.ResponseStream.MoveNext(timeout.Token));
            Assert.Equal($"{expected}", watch.ResponseStream.Current.Cursor);
        }
    }

    private sealed class FakeEvents : EventService.EventServiceBase
    {
        /// <summary>The last cursor of each call.</summary>
        public Channel<int> Ended { get; } = Channel.CreateUnbounded<int>();

        public override async Task WatchEvents(
            WatchEventsRequest request, IServerStreamWriter<WatchEventsResponse> responseStream, ServerCallContext context)
        {
            var (cursor, large) = (int.Parse(request.Cursor), new Event { Name = new('n', 50_000) });
            try
            {
                while (true)
                    await responseStream.WriteAsync(new() { Cursor = $"{++cursor}", Events = { large } }, context.CancellationToken);
            }
            finally
            {
                Ended.Writer.TryWrite(cursor);
            }
        }
    }
}
