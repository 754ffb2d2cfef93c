using Cluster.Contracts;
using Cluster.Contracts.Api.V1;
using Cluster.Hosting.Clients;
using Cluster.Hosting.PublicApi;
using Grpc.Core;
using Libp2p.Transfers;

namespace Cluster.Gateway.PublicApi.Content;

/// <summary>
/// Ends a read that gets no data. An IPFS daemon searches for minutes for a block that no node has, so while it is silent this class
/// counts the copies of the pin. A read that makes progress costs no count. While a copy may exist, only the silence of the connector
/// ends the read here, because the connector ends a read whose own source is stuck. Not thread-safe.
/// </summary>
internal sealed class StallWatcher(
    Func<CancellationToken, Task<PinStatus>> countCopiesAsync, ILiveness connector, TimeProvider timeProvider,
    CancellationToken cancellationToken) : IDisposable
{
    // A busy peer can miss one count.
    private const int MaxCountsWithoutCopy = 2;

    // The count of a sharded file lists no copies, so it does not show whether a holder is only slow. Later counts wait for such a one.
    private const int MaxCountsWithoutHolders = 6;

    private static readonly TimeSpan CountInterval = TimeSpan.FromSeconds(2);

    private readonly CancellationTokenSource _ended = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);

    /// <summary>The token for the calls of the read. It is cancelled on disposal, which stops the search of the IPFS daemon.</summary>
    public CancellationToken Token => _ended.Token;

    /// <summary>Returns whether a copy is good, or is on a peer that is too slow to say and has not been found to be away.</summary>
    public static bool MayHaveCopy(PinStatus status, params IEnumerable<string> awayPeers) =>
        status.GoodCopies > 0 || status.Copies.Any(copy => copy.State == PinCopyState.Unknown && !awayPeers.Contains(copy.Peer));

    public static RpcException CreateNoCopyError(PinStatus status)
    {
        var holders = string.Join(", ", status.Copies.Select(copy => $"{GetName(copy)} {Describe(copy.State)}"));
        var reason = holders.Length > 0 ? $": {holders}" : status.Error.Length > 0 ? $": {status.Error}" : "";
        var message = $"no reachable peer has a whole copy of {status.Cid}{reason}. Try again when a peer has one.";
        return ApiStatus.Create(StatusCode.Unavailable, ErrorCause.NoCopyAvailable, message);
    }

    /// <summary>Waits for the next step of the read.</summary>
    /// <exception cref="RpcException">No peer has a copy, or the connector is silent.</exception>
    public async ValueTask<T> WaitAsync<T>(Task<T> step)
    {
        if (step.IsCompleted)
            return await step;
        using var watch = new TransferWatch(connector, timeProvider, Token) { StuckTimeout = TimeSpan.MaxValue };
        var countsWithoutCopy = 0;
        while (!step.IsCompleted)
        {
            await ((Task)step).WaitAsync(CountInterval, timeProvider, Token).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            if (step.IsCompleted)
                break;
            Token.ThrowIfCancellationRequested();
            if (watch.HasFailed)
                throw WatchedCalls.CreateError(watch.Reason);
            var counting = countCopiesAsync(Token);
            if (await Task.WhenAny(step, counting) == step)
                break;
            var status = await counting;
            countsWithoutCopy = MayHaveCopy(status) ? 0 : countsWithoutCopy + 1;
            if (countsWithoutCopy >= (status.Copies.Count > 0 ? MaxCountsWithoutCopy : MaxCountsWithoutHolders))
                throw CreateNoCopyError(status);
        }

        return await step;
    }

    public void Dispose()
    {
        _ended.Cancel();
        _ended.Dispose();
    }

    private static string GetName(PinCopy copy) => $"peer \"{(copy.PeerName.Length > 0 ? copy.PeerName : copy.Peer)}\"";

    private static string Describe(PinCopyState state) => state switch
    {
        PinCopyState.Queued or PinCopyState.Pinning => "has not fetched it yet",
        PinCopyState.Failed => "failed to fetch it",
        PinCopyState.Damaged => "has a damaged copy",
        PinCopyState.Unreachable => "is offline",
        PinCopyState.Pinned or PinCopyState.Retained => "has a copy that does not count",
        _ => "did not report its copy",
    };
}
