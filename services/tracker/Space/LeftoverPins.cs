using Cluster.Contracts;
using Cluster.Contracts.Api.V1;
using Cluster.Hosting.Workers;
using Cluster.Tracker.Deletion;
using Cluster.Tracker.Operations;
using Grpc.Core;
using Ipld;
using V1 = Cluster.Contracts.V1;

namespace Cluster.Tracker.Space;

/// <summary>
/// Finds the pins of the IPFS daemon that the pinset does not ask for: those that were made by hand, and those whose removal the peer has
/// missed because their disk was absent. Only an operator can tell which, so they are reported and never marked as spare. Thread-safe.
/// </summary>
public sealed class LeftoverPins(
    PinTracker tracker, UntrackedBlocks untrackedBlocks, FindingsReader reader, V1.Connector.ConnectorClient connector,
    TimeProvider timeProvider, CancellationToken stopping)
{
    private const int MaxListed = 10_000;
    private const int CidsPerLookup = 512;

    /// <summary>A search lists all pins. One that took noticeable time is reused for so many times its duration.</summary>
    private static readonly WorkRest Reuse = new(50);

    private static readonly TimeSpan NoticeableTime = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan MaxWait = TimeSpan.FromSeconds(5);
    private static readonly TimeSpan PageTimeout = TimeSpan.FromMinutes(2);

    /// <summary>Kubo pins it in every new repository.</summary>
    private static readonly Cid EmptyDirectory = Cid.Parse("QmUNLLsPACCz1vLxQVkXqqLX5R1X345qqfHbsf67hvA3Nn");

    private readonly Lock _lock = new();
    private Task<SpareGroup?>? _search;
    private (long At, TimeSpan Ttl) _reuse;

    /// <summary>Returns the entry of the list, which the caller must not change; null if there is no such pin.</summary>
    public async Task<SpareGroup?> FindAsync(CancellationToken cancellationToken)
    {
        // Beside old blocks the pinset may be incomplete, and no operator must be told to remove what it lacks.
        if (untrackedBlocks.KeptOrigin is not null)
            return null;
        Task<SpareGroup?> search;
        lock (_lock)
        {
            if (_search is null || (_search.IsCompleted && timeProvider.GetElapsedTime(_reuse.At) >= _reuse.Ttl))
                _search = SearchAsync();
            search = _search;
        }

        try
        {
            return await search.WaitAsync(MaxWait, timeProvider, cancellationToken);
        }
        catch (TimeoutException)
        {
            return CreateGroup("it is still listing them; ask again later");
        }
    }

    private async Task<SpareGroup?> SearchAsync()
    {
        var began = timeProvider.GetTimestamp();
        var group = CreateGroup(error: "");
        using var deadline = new Deadline(PageTimeout, timeProvider, stopping);
        try
        {
            var request = new V1.ListPinsRequest { Recursive = true, Direct = true, WithoutTemporary = true };
            using var call = connector.ListPins(request, cancellationToken: deadline.Token);
            await foreach (var page in call.ResponseStream.ReadAllAsync(deadline.Token))
            {
                deadline.Restart(PageTimeout);
                foreach (var pins in page.Items.Where(IsUnexplained).Chunk(CidsPerLookup))
                    await AddUnlistedAsync(group, pins, deadline.Token);
            }
        }
        catch (Exception error) when (error is RpcException or OperationCanceledException)
        {
            return CreateGroup(error is RpcException failure && !deadline.HasExpired ? failure.Status.Detail : "it has not listed them");
        }

        var duration = timeProvider.GetElapsedTime(began);
        lock (_lock)
            _reuse = (began, duration < NoticeableTime ? TimeSpan.Zero : Reuse.After(duration));
        group.Command = "ipfs pin rm CID";
        return group.Copies > 0 ? group : null;
    }

    private async Task AddUnlistedAsync(SpareGroup group, V1.ListPinsResponse.Types.Item[] pins, CancellationToken cancellationToken)
    {
        // The read waits for the tracker, so a pin that was listed or removed a moment ago has its row afterwards.
        var records = await reader.ReadRecordsAsync([.. pins.Select(static pin => pin.Cid.ToCid())], cancellationToken);
        foreach (var pin in pins.Where(IsUnexplained))
        {
            // A pin that other peers are to hold may be their only source.
            var cid = pin.Cid.ToCid();
            if (records.GetValueOrDefault(cid) is null or { MaxDepth: 0, ShouldBePinnedHere: true } && ++group.Copies <= MaxListed)
                group.Cids.Add(cid.ToString());
        }
    }

    /// <summary>A recursive pin satisfies a direct one, but keeps more blocks.</summary>
    private bool IsUnexplained(V1.ListPinsResponse.Types.Item pin) => pin.Cid.ToCid() is var cid && cid != EmptyDirectory
        && tracker.View(cid).Pin switch
        {
            null => true,
            { State: TrackedPinState.Pinned, Kind: PinsetEntryType.Data, MaxDepth: 0, Spare: null } =>
                pin.Pin == V1.DaemonPin.Recursive && cid.Codec != Multicodec.Raw,
            _ => false,
        };

    private SpareGroup CreateGroup(string error) => new()
    {
        Reason = SpareReason.Leftover,
        Message = error,
        OldestTime = new() { Seconds = timeProvider.GetUtcNow().ToUnixTimeSeconds() },
    };
}
