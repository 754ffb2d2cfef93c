using Grpc.Core;
using KuboRpc;

namespace Cluster.Simulation.Tests.Clusters;

// The way of an upload's blocks to its destinations, and the calls that fill small disks.
internal sealed partial class Users
{
    /// <summary>Pins a content on all peers, which the allocator does not keep from those that have no room for it.</summary>
    public Task PinEverywhereAsync() =>
        PinAsync(PickContent(isUnused: true), PickParty(), new() { ReplicationFactorMin = -1, ReplicationFactorMax = -1 });

    /// <summary>Sends a content to the connectors of its destinations, and pins it there once all of them have it.</summary>
    private async Task ImportAsync(List<Machine> destinations, Content content)
    {
        var repos = destinations.ConvertAll(machine => machine.Repo);
        var maxDelay = !cluster.HasSmallDisks ? 0 : _random.OneIn(6) ? 15 : 0.5;
        repos.ForEach(repo => repo.Importing.Add(content));
        try
        {
            await Task.WhenAll(destinations.Select(machine => machine.Process!.Connector.ImportAsync(content, GetDelay)));
            if (!repos.SequenceEqual(destinations.Select(machine => machine.Repo)))
                throw new RpcException(new Status(StatusCode.FailedPrecondition, "a destination has lost its disk"));
            repos.ForEach(repo => Upload(repo, content));
        }
        catch (Exception error) when (error is KuboException or OperationCanceledException)
        {
            throw new RpcException(new Status(StatusCode.FailedPrecondition, $"a destination has failed: {error.Message}"));
        }
        finally
        {
            repos.ForEach(repo => repo.Importing.Remove(content));
        }

        TimeSpan GetDelay() => maxDelay == 0 ? TimeSpan.Zero : _random.Seconds(0, maxDelay);
    }
}
