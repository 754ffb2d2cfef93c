using Cluster.Contracts.V1;
using Grpc.Core;

namespace Cluster.Simulation.Tests.Clusters;

public sealed class InProcessChannelTests
{
    // Clients repeat a call whose status has an exception, because real gRPC adds one only for a broken connection.
    [Fact]
    public async Task A_client_gets_the_status_of_a_failed_call_without_the_exception_of_the_server()
    {
        var channel = new InProcessChannel(
            _ => (_, _, _) => Task.FromException(new IOException("the outcome is unknown")),
            error => new(StatusCode.Unavailable, error.Message, error),
            TimeProvider.System);

        var client = new RoundService.RoundServiceClient(channel);
        var failure = await Assert.ThrowsAsync<RpcException>(async () => await client.MakeRoundAsync(new()));

        Assert.Equal((StatusCode.Unavailable, "the outcome is unknown"), (failure.StatusCode, failure.Status.Detail));
        Assert.Null(failure.Status.DebugException);
    }
}
