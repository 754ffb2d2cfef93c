using Cluster.Consensus.Figures;
using Cluster.Contracts;
using Grpc.Core;
using Microsoft.Extensions.Logging.Abstractions;

namespace Cluster.Consensus.Tests.PublicApi;

public sealed class ApiStepsTests
{
    [Fact]
    public async Task The_callers_of_a_shared_step_are_told_to_try_again_when_the_service_stops()
    {
        using var stopping = new CancellationTokenSource();
        var steps = new ApiSteps(TimeProvider.System, NullLogger.Instance);
        var endless = new TaskCompletionSource<string>().Task;
        var shared = new SharedResult<string>(() => steps.RunSharedAsync("Get", endless.WaitAsync, stopping.Token), 0, TimeProvider.System);
        var call = shared.GetAsync(CancellationToken.None);

        await stopping.CancelAsync();

        var error = await Assert.ThrowsAsync<RpcException>(() => call);
        Assert.Equal((StatusCode.Unavailable, ErrorCause.ServiceRestarting), (error.StatusCode, error.GetCause()));
    }
}
