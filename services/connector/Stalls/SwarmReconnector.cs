using Cluster.Contracts;
using Cluster.Contracts.V1;
using Cluster.Hosting.Workers;
using KuboRpc;
using Libp2p;

namespace Cluster.Connector.Stalls;

/// <summary>Replaces the connection to another IPFS daemon, so that Bitswap notices it on both sides. Thread-safe.</summary>
internal sealed class SwarmReconnector(KuboClient kubo, TimeProvider timeProvider, ILogger logger, CancellationToken stopping)
{
    private const int MaxAddresses = 16;

    // The wants and answers of a search that finds nothing stay below this in one interval.
    private const ulong MinFetchedBytes = 16 << 10;

    // Kubo's rate is an average that falls to a third with each quiet second. Below this, no large frame has arrived for seconds.
    private const double MinBytesPerSecond = 100;

    private static readonly TimeSpan TrafficInterval = TimeSpan.FromSeconds(10);

    // A fetch can also stall because the link is full, and then each new connection costs the blocks that were in transit.
    private static readonly TimeSpan MinInterval = TimeSpan.FromMinutes(2);

    // Before Kubo 0.43, Bitswap can miss a disconnection that a new connection follows at once (ipfs/boxo#1164).
    private static readonly TimeSpan ConnectDelay = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan ConnectTimeout = TimeSpan.FromSeconds(20);

    private readonly Lock _lock = new();
    private readonly Dictionary<PeerId, (long At, Task<bool> Result)> _attempts = [];

    /// <summary>
    /// Waits while bytes arrive from an IPFS daemon, and returns whether any did. Kubo reports the blocks of a fetch only when a whole
    /// message of them has arrived, which takes long on a slow link. A new connection would lose that message.
    /// </summary>
    public async Task<bool> WaitWhileReceivingAsync(IpfsId daemon, CancellationToken cancellationToken)
    {
        if (!PeerId.TryParse(daemon.Id, out var node, out _))
            return false;
        var (total, rate) = await kubo.ReadReceivedAsync(node, cancellationToken);
        if (rate < MinBytesPerSecond)
            return false;
        for (var hasReceived = false; ; hasReceived = true)
        {
            var before = total;
            await Task.Delay(TrafficInterval, timeProvider, cancellationToken);
            (total, _) = await kubo.ReadReceivedAsync(node, cancellationToken);
            if (total < before + MinFetchedBytes)
                return hasReceived;
        }
    }

    /// <summary>Returns whether there is a new connection. Callers share a running attempt, which goes on if they cancel.</summary>
    public Task<bool> TryReconnectAsync(IpfsId daemon, CancellationToken cancellationToken)
    {
        string[] addresses = [.. daemon.GetDialAddresses().Take(MaxAddresses)];
        if (addresses.Length == 0 || !PeerId.TryParse(daemon.Id, out var node, out _))
            return Task.FromResult(false);
        lock (_lock)
        {
            foreach (var (earlier, _) in _attempts.Where(each => timeProvider.GetElapsedTime(each.Value.At) >= MinInterval))
                _attempts.Remove(earlier);
            if (!_attempts.TryGetValue(node, out var attempt))
                _attempts[node] = attempt = (timeProvider.GetTimestamp(), ReconnectAsync(node, addresses));
            else if (attempt.Result.IsCompleted)
                return Task.FromResult(false);
            return attempt.Result.WaitAsync(cancellationToken);
        }
    }

    private async Task<bool> ReconnectAsync(PeerId node, string[] addresses)
    {
        using var deadline = new Deadline(ConnectTimeout, timeProvider, stopping);
        try
        {
            if ((await kubo.SwarmPeersAsync(deadline.Token)).Contains(node))
            {
                await kubo.SwarmDisconnectAsync(node, deadline.Token);
                await Task.Delay(ConnectDelay, timeProvider, deadline.Token);
            }

            // Kubo joins the dials to one node, so all of them end when one succeeds.
            var dials = Array.ConvertAll(addresses, address => kubo.SwarmConnectAsync(address, deadline.Token));
            await Task.WhenAll(dials).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            await (Array.Find(dials, static dial => dial.IsCompletedSuccessfully) ?? dials[0]);
            StallLog.Reconnected(logger, node);
            return true;
        }
        catch (Exception error) when (error is KuboException or OperationCanceledException)
        {
            if (!stopping.IsCancellationRequested)
                StallLog.NotReconnected(logger, node, deadline.HasExpired ? "no response in time" : error.Message.ReplaceLineEndings(" "));
            return false;
        }
    }
}
