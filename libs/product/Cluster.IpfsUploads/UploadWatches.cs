using Cluster.Hosting.Clients;
using Grpc.Core;
using KuboRpc;
using Libp2p.Transfers;

namespace Cluster.IpfsUploads;

/// <summary>Ends the steps of an upload whose neighbour on the same machine has fallen silent. No step has a total limit.</summary>
public static class UploadWatches
{
    /// <summary>Runs a step that needs the IPFS daemon. If that answers but takes no block, <c>ipfs_request_timeout</c> ends it.</summary>
    /// <exception cref="KuboTimeoutException">The IPFS daemon is silent.</exception>
    public static Task<T> WatchAsync<T>(
        this KuboClient client, Func<CancellationToken, Task<T>> step, TimeProvider timeProvider, CancellationToken cancellationToken) =>
        client.Liveness.WhileAliveAsync(
            step, static reason => new KuboTimeoutException($"the IPFS daemon gave {reason}"), timeProvider, cancellationToken);

    /// <summary>Runs a call to another service of this peer.</summary>
    /// <exception cref="RpcException">DEADLINE_EXCEEDED: the service is silent.</exception>
    public static Task<T> WatchAsync<T>(
        this ILiveness service, string name, Func<CancellationToken, Task<T>> call, TimeProvider timeProvider,
        CancellationToken cancellationToken) => service.WhileAliveAsync(
        call, reason => new RpcException(new Status(StatusCode.DeadlineExceeded, $"the {name} service gave {reason}")), timeProvider,
        cancellationToken);
}
