using System.Runtime.CompilerServices;
using Cluster.Contracts;
using Cluster.Contracts.V1;
using Cluster.Hosting.Clients;
using Cluster.Hosting.Workers;
using Cluster.Tracker.Operations;
using Cluster.Tracker.Services;
using Google.Protobuf;
using Grpc.Core;
using Ipld;
using Libp2p.Transfers;

namespace Cluster.Tracker.Space;

/// <summary>
/// Removes the pins without content from a list of pins that is from another time than the blocks. Each of them would make every garbage
/// collection fail, and would pass for a copy if its CID were pinned again. Thread-safe.
/// </summary>
public sealed class StalePins(PinTracker tracker, SpaceUseList spaceUses, CallInvoker connector, TimeProvider timeProvider, ILogger logger)
{
    private const int PinsPerCall = 512;
    private const int MaxPinsPerPass = 100_000;

    private static readonly TimeSpan RetryDelay = TimeSpan.FromSeconds(2);
    private static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(100);
    private static readonly TimeSpan MaxWait = TimeSpan.FromSeconds(30);

    private readonly Connector.ConnectorClient _connector = new(connector);
    private readonly ProbedLiveness _liveness = ServiceLiveness.Create(connector, timeProvider);

    /// <summary>Set when the list may have become stale.</summary>
    public Signal Due { get; } = new();

    /// <summary>Waits until a collection may rely on the list.</summary>
    /// <exception cref="RpcException">That takes long.</exception>
    public async Task WaitAsync(CancellationToken cancellationToken)
    {
        for (var began = timeProvider.GetTimestamp(); spaceUses.Record.StalePinLists > 0 && timeProvider.GetElapsedTime(began) < MaxWait;)
            await Task.Delay(PollInterval, timeProvider, cancellationToken);
        ThrowIfPending();
    }

    /// <exception cref="RpcException">A collection may not rely on the list yet.</exception>
    public void ThrowIfPending()
    {
        const string Reason = "this peer is still comparing Kubo's list of pins with its blocks, after a restore of one; try again later";
        if (spaceUses.Record.StalePinLists > 0)
            throw new RpcException(new Status(StatusCode.Unavailable, Reason));
    }

    /// <summary>Runs until it is cancelled.</summary>
    public async Task RunAsync(CancellationToken cancellationToken)
    {
        while (true)
        {
            var lists = spaceUses.Record.StalePinLists;
            if (lists == 0)
            {
                await Due.WaitAsync(cancellationToken);
                continue;
            }

            try
            {
                if (await DropAsync(cancellationToken) < MaxPinsPerPass)
                    spaceUses.Update(record => record.StalePinLists -= lists);
            }
            catch (RpcException error)
            {
                cancellationToken.ThrowIfCancellationRequested();
                SpaceLog.StalePinsLeft(logger, error.Status.Detail);
                await Task.Delay(RetryDelay, timeProvider, cancellationToken);
            }
        }
    }

    /// <summary>Makes one pass, and returns the number of pins that it has removed.</summary>
    private async Task<int> DropAsync(CancellationToken cancellationToken)
    {
        // Kubo changes no pin while it is listing them.
        var stale = await ListAsync(cancellationToken).Take(MaxPinsPerPass).ToListAsync(cancellationToken);
        var count = 0;
        foreach (var pins in stale.Chunk(PinsPerCall))
        {
            var dropped = await RequestAsync(pins, onlyFinds: false, cancellationToken);
            var unpinned = dropped.Select(static cid => (cid.ToCid(), IpfsPinStatus.Unpinned)).ToList();
            tracker.Observe(unpinned, timeProvider.GetUtcNow(), recover: true);
            count += dropped.Count;
        }

        if (count > 0)
            SpaceLog.StalePinsDropped(logger, count);
        return count;
    }

    private async IAsyncEnumerable<(ByteString Cid, bool IsRecursive)> ListAsync(
        [EnumeratorCancellation] CancellationToken cancellationToken)
    {
        using var call = _connector.ListPins(new() { Recursive = true, Direct = true }, cancellationToken: cancellationToken);
        var listed = call.ResponseStream.ReadAllAsync(cancellationToken).SelectMany(static page => page.Items)
            .Select(static item => (item.Cid, IsRecursive: item.Pin == DaemonPin.Recursive));
        await foreach (var pins in listed.Chunk(PinsPerCall).WithCancellation(cancellationToken))
        {
            foreach (var pin in pins.IntersectBy(await RequestAsync(pins, onlyFinds: true, cancellationToken), static pin => pin.Cid))
                yield return pin;
        }
    }

    private async Task<IReadOnlyList<ByteString>> RequestAsync(
        (ByteString Cid, bool IsRecursive)[] pins, bool onlyFinds, CancellationToken cancellationToken)
    {
        var request = new DropStalePinsRequest { OnlyFinds = onlyFinds };
        foreach (var (cid, isRecursive) in pins)
            (isRecursive && IsKeptByRow(cid.ToCid()) ? request.Kept : request.Cids).Add(cid);
        var call = _liveness.CallAsync(options => _connector.DropStalePinsAsync(request, options), timeProvider, cancellationToken);
        return (await call).Cids;
    }

    /// <summary>A recursive copy is left out, because it is checked and healed with its pin in place.</summary>
    private bool IsKeptByRow(Cid cid) =>
        tracker.View(cid).Pin is { } row && row is not { HasCopy: true, MaxDepth: not 0 } && KeptRootApiService.KeepsBlocks(row);
}
