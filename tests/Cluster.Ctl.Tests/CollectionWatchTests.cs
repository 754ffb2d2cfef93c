using Cluster.Ctl.Commands;
using Cluster.RestClient;
using Libp2p;

namespace Cluster.Ctl.Tests;

public sealed class CollectionWatchTests
{
    [Fact]
    public async Task A_peer_whose_uploads_hold_up_a_collection_is_named_once()
    {
        var overview = StubPeer.Json("""
            {"problems":[
              {"type":"PROBLEM_TYPE_COLLECTION_WAITS","peer":{"id":"a"},"message":"an earlier failure"},
              {"type":"PROBLEM_TYPE_COLLECTION_WAITS","peer":{"id":"b"},"count":"1","message":"b has an upload"}]}
            """);
        await using var peer = new StubPeer(overview, overview, StubPeer.Json("{}", 404));
        var options = new EndpointOptions { Environment = new Dictionary<string, string>() };
        var client = new ClusterClient(await EndpointResolver.ResolveAsync(Multiaddr.Parse(peer.Host), options, default), new());
        var time = new FakeTimeProvider();
        await using var context = new CtlContext(client, json: false, options, transport: null, time);
        await using var error = new StringWriter();
        var collection = new TaskCompletionSource<int>();

        var watched = CollectionWatch.AwaitAsync(collection.Task, error, context, default);
        await Eventually.HoldsAsync(() =>
        {
            time.Advance(TimeSpan.FromSeconds(10));
            return Task.FromResult(peer.Requests.Count == 3);
        });
        collection.SetResult(7);

        Assert.Equal(7, await watched);
        Assert.Equal("b has an upload\n", error.ToString());
    }
}
