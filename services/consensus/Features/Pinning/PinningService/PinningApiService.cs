using Cluster.Consensus.Replication;
using Cluster.Contracts;
using Cluster.Model;
using Cluster.Model.PinningService;
using Cluster.Pinset.Claims;
using Cluster.Pinset.SystemRecords;
using Grpc.Core;
using Libp2p;
using Metadata = Cluster.Model.Metadata;
using V1 = Cluster.Contracts.V1;

namespace Cluster.Consensus.PinningService;

/// <summary>The contract <c>ipfscluster.v1.PinningService</c>: requests of the Pinning Service API.</summary>
public class PinningApiService(
    PinningRequestOperations operations, PinningRequestList list, PinningRequestIds ids, IConsensus consensus, DelegateSelector delegates) : V1.PinningService.PinningServiceBase
{
    private const int MaxNameLength = 255;
    private const int MaxMicroseconds = 1_000_000;

    /// <inheritdoc/>
    public override async Task<V1.PinningStatus> Add(V1.AddPinningRequest request, ServerCallContext context)
    {
        var wanted = ToRequest(request.Pin, request.RequestId);
        return await QueuedAsync(wanted, await operations.AddAsync(context.GetScope(), wanted, context.CancellationToken), context.CancellationToken);
    }

    /// <inheritdoc/>
    public override async Task<V1.PinningStatus> Replace(V1.ReplacePinningRequest request, ServerCallContext context)
    {
        var wanted = ToRequest(request.Pin, request.NewRequestId);
        return await QueuedAsync(wanted, await operations.ReplaceAsync(context.GetScope(), request.RequestId, wanted, context.CancellationToken), context.CancellationToken);
    }

    /// <inheritdoc/>
    public override async Task<V1.PinningStatus> Get(V1.GetPinningRequest request, ServerCallContext context)
    {
        var item = await list.DescribeAsync(operations.Find(context.GetScope(), request.RequestId), context.CancellationToken);
        item.Content.ThrowIfUnknown(item.Entry.Cid);
        return await ToMessageAsync(item, context.CancellationToken);
    }

    /// <inheritdoc/>
    public override async Task<V1.Empty> Remove(V1.RemovePinningRequest request, ServerCallContext context)
    {
        await operations.RemoveAsync(context.GetScope(), request.RequestId, context.CancellationToken);
        return new V1.Empty();
    }

    /// <inheritdoc/>
    public override async Task<V1.PinningStatusList> List(V1.ListPinningRequests request, ServerCallContext context)
    {
        var filter = new PinningFilter
        {
            Cids = [.. request.Cids.Select(static cid => cid.ToCid())],
            Name = request.Name,
            Match = request.Match,
            Meta = request.Meta,
            States = request.States.ToHashSet(),
        };

        // Both bounds are exclusive; times of entries are whole microseconds.
        if (request.After is { } after)
            filter = filter with { From = (after.Seconds * MaxMicroseconds) + (after.Nanos / 1000) + 1 };
        if (request.Before is { } before)
            filter = filter with { To = (before.Seconds * MaxMicroseconds) + ((before.Nanos + 999) / 1000) };
        var (count, items) = await list.ListAsync(context.GetScope(), filter, (int)Math.Min(request.Limit, 1000), context.CancellationToken);
        var response = new V1.PinningStatusList { Count = count };
        foreach (var item in items)
            response.Results.Add(await ToMessageAsync(item, context.CancellationToken));
        return response;
    }

    private PinningRequest ToRequest(V1.RequestedPin? pin, string id)
    {
        if (pin is null)
            throw Bad(PinValidation.BadPin);
        if (pin.CalculateSize() > PinMapper.MaxOptionsBytes)
            throw Bad($"the request is larger than {PinMapper.MaxOptionsBytes} bytes");
        if (pin.Name.EnumerateRunes().Count() > MaxNameLength)
            throw Bad("pin name is over 255 chars");
        var requestId = ids.Next();
        if (id.Length > 0 && !PinningRequestId.TryParse(id, out requestId))
            throw Bad("the id of a new request is not a UUID of version 7");
        return new PinningRequest
        {
            Id = requestId,
            Cid = pin.Cid.ToCid(),
            Name = pin.Name,
            Meta = Metadata.From(pin.Meta),
            Origins = [.. pin.Origins.Select(IdentifierMapper.ToMultiaddr)],
        };
    }

    /// <summary>Response to a new request. Does not query the peers for the status of its content.</summary>
    private async Task<V1.PinningStatus> QueuedAsync(PinningRequest request, Pin content, CancellationToken cancellationToken)
    {
        IReadOnlyList<PeerId> holders = content.Allocations is { Count: > 0 } peers ? peers : await consensus.PeersAsync(cancellationToken);
        var message = ToMessage(new PinningEntry(request));
        message.State = V1.PinningState.Queued;
        message.Delegates.Add(await delegates.SelectAsync(holders, cancellationToken));
        return message;
    }

    private async ValueTask<V1.PinningStatus> ToMessageAsync(PinningItem item, CancellationToken cancellationToken)
    {
        var message = ToMessage(item.Entry);
        message.State = item.State;
        message.Details = item.Failure ?? (item.Content.IsUnknown ? "the status is unknown; " : "") + ContentStatus.Describe(item.Status);
        if (item is { State: not V1.PinningState.Pinned, Entry.Request: { } request })
            message.Details += DescribeKeptVersions(request);
        var holders = item.Status.Peers.Where(static peer => peer.Status is not (V1.TrackerStatus.Remote or V1.TrackerStatus.ClusterError))
            .Select(static peer => peer.Peer.ToPeerId()).ToArray();
        message.Delegates.Add(await delegates.SelectAsync(holders, cancellationToken));
        return message;
    }

    /// <summary>They get no entries of their own, because a client such as Kubo expects one entry for each name.</summary>
    private string DescribeKeptVersions(PinningRequest request)
    {
        using var snapshot = consensus.State.CreateSnapshot();
        var kept = snapshot.Requests.ListKeptVersions(request).TakeLast(RequestStatus.MaxListedVersions).Select(static each => each.Cid);
        return string.Join(", ", kept) is { Length: > 0 } cids ? $"; earlier versions that are still kept: {cids}" : "";
    }

    private static V1.PinningStatus ToMessage(PinningEntry entry)
    {
        var pin = new V1.RequestedPin { Cid = entry.Cid.ToByteString(), Name = entry.Name };
        foreach (var (key, value) in entry.Meta)
            pin.Meta[key] = value;
        foreach (var origin in entry.Request?.Origins ?? entry.Pin!.Options.Origins ?? [])
            pin.Origins.Add(origin.ToByteString());
        return new V1.PinningStatus { RequestId = entry.Id, Created = entry.Created.ToMessage(), Pin = pin };
    }

    private static ClusterException Bad(string text) => new(ClusterErrorKind.InvalidArgument, text);
}
