using Grpc.Core;
using KuboRpc;
using Libp2p.Transfers;

namespace Cluster.Connector.Reading;

/// <summary>Ends a read of content when the IPFS daemon is silent or stuck. The time that the caller takes does not count.</summary>
internal static class WatchedReads
{
    /// <exception cref="RpcException">The IPFS daemon is silent or stuck.</exception>
    public static async Task<bool> RunAsync(
        KuboClient kubo, Func<TransferWatch, Task> readAsync, TimeProvider timeProvider, CancellationToken cancellationToken)
    {
        using var watch = new TransferWatch(kubo.Liveness, timeProvider, cancellationToken);
        try
        {
            await readAsync(watch);
            return true;
        }
        catch (OperationCanceledException) when (watch.HasFailed)
        {
            throw new RpcException(new(StatusCode.DeadlineExceeded, $"could not read from the IPFS daemon: {watch.Reason}"));
        }
    }

    /// <summary>Passes a message on to the caller.</summary>
    public static async Task SendAsync<T>(this TransferWatch watch, IServerStreamWriter<T> responses, T message)
    {
        watch.Suspend();
        await responses.WriteAsync(message, watch.Token);
        watch.Resume();
    }
}
