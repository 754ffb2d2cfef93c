using System.Diagnostics;
using Cluster.Contracts.V1;
using Cluster.Hosting.Telemetry;
using Grpc.Core;

namespace Cluster.Hosting.Tests;

[Collection(nameof(Tracing))]
public sealed class CallHeaderTests
{
    [Fact]
    public async Task Headers_that_a_caller_reuses_get_one_token_and_one_trace_per_call()
    {
        using var listener = new ActivityListener
        {
            ShouldListenTo = source => source.Name == Tracing.SourceName,
            Sample = (ref _) => ActivitySamplingResult.AllDataAndRecorded,
        };
        ActivitySource.AddActivityListener(listener);
        await using var peer = new TestPeer(new() { ["CLUSTER_TRACKER_ENDPOINT"] = TestPeer.FreeEndPoint().ToString() });
        var client = new Tracker.TrackerClient(peer.Channels.For(ServiceName.Tracker));
        var headers = new Metadata { { "own", "kept" } };
        for (var start = 0; start < 2; start++)
        {
            var tracker = await peer.StartAsync(ServiceName.Tracker, service => service.MapGrpc<FakeTracker>());
            using var span = Tracing.StartRequest("test", null);
            using var call = client.QueueSizeAsync(new Empty(), headers);
            await call;
            Assert.Equal($"kept {span!.Id}", call.GetTrailers().GetValue("received"));
            await tracker.StopAsync();
        }

        Assert.Single(headers);
    }

    private sealed class FakeTracker : Tracker.TrackerBase
    {
        public override Task<QueueSizeResponse> QueueSize(Empty request, ServerCallContext context)
        {
            var headers = context.RequestHeaders;
            context.ResponseTrailers.Add("received", $"{headers.GetValue("own")} {headers.GetValue(Tracing.Header)}");
            return Task.FromResult(new QueueSizeResponse());
        }
    }
}
