using Cluster.Contracts;
using Cluster.Contracts.Api.V1;
using Cluster.Gateway.Clients;
using Cluster.Hosting.Clients;
using Cluster.Hosting.PublicApi;
using Google.Protobuf;
using Grpc.Core;
using Retries;
using V1 = Cluster.Contracts.V1;

namespace Cluster.Gateway.PublicApi.Waits;

/// <summary>Reads the statuses of pins, and waits until their copies are made or removed.</summary>
internal sealed class PinStatusReader(ServiceClients peer)
{
    private static readonly TimeSpan DefaultTimeout = TimeSpan.FromMinutes(10);
    private static readonly Backoff Polls = new(TimeSpan.FromMilliseconds(20), TimeSpan.FromSeconds(1), Factor: 1.5);

    private readonly PinService.PinServiceClient _pins = new(peer.Consensus);

    /// <summary>Returns the error for the last status of a wait; null if it has its copies.</summary>
    public static RpcException? GetError(PinStatus status, PinWait? wait)
    {
        if (wait is null || (status.Found && status.GoodCopies >= GetGoal(status, wait)))
            return null;
        if (!status.Found)
            return ApiStatus.WithDetails(ServiceErrors.NotPinned());
        if (status.Error.Length > 0)
            return ApiStatus.Create(StatusCode.FailedPrecondition, ErrorCause.TooFewCopies, $"{status.Cid}: {status.Error}");
        var reasons = string.Concat(status.Copies.Where(copy => copy.State != PinCopyState.Pinned).Select(Describe));
        var message = $"{status.Cid} has {status.GoodCopies} of {GetGoal(status, wait)} copies and stays in the pinset{reasons}";
        return ApiStatus.Create(StatusCode.DeadlineExceeded, ErrorCause.TooFewCopies, message);
    }

    /// <summary>Returns the status of one pin, after a wait if there is one.</summary>
    public async Task<PinStatus> ReadAsync(string cid, PinWait? wait, CancellationToken cancellationToken)
    {
        var status = (await ReadAsync([cid], wait, cancellationToken))[cid];
        return GetError(status, wait) is { } error ? throw error : status;
    }

    /// <summary>Returns the statuses when all pins have their copies or cannot get them, or at the timeout.</summary>
    public async Task<Dictionary<string, PinStatus>> ReadAsync(IEnumerable<string> cids, PinWait? wait, CancellationToken cancellationToken)
    {
        var statuses = new Dictionary<string, PinStatus>();
        await PollAsync([.. cids.Distinct()], wait, async chunk =>
        {
            var request = new BatchGetPinStatusesRequest { Cids = { chunk } };
            var response = await peer.SendAsync(_pins.BatchGetPinStatusesAsync, request, cancellationToken);
            foreach (var status in response.Statuses)
                statuses[status.Cid] = status;
            return chunk.Where(cid => wait is not null && IsWaiting(statuses[cid], wait));
        }, cancellationToken);
        return statuses;
    }

    /// <summary>Waits for the copies of the items of a batch that have no error, and gives one to those that lack copies.</summary>
    public async Task WaitForCopiesAsync(BatchPinsResponse batch, PinWait wait, CancellationToken cancellationToken)
    {
        var written = batch.Results.Where(result => result.Error is null).ToList();
        var statuses = await ReadAsync(written.Select(result => result.Cid), wait, cancellationToken);
        foreach (var result in written)
            result.Error = GetError(statuses[result.Cid], wait) is { } error ? ApiStatus.ToPinError(error) : null;
    }

    /// <summary>Waits until the holders of removed pins have unpinned them, and returns the error of each, if it has one.</summary>
    public async Task<RpcException?[]> WaitForUnpinsAsync(Pin[] pins, PinWait wait, bool mayStay, CancellationToken cancellationToken)
    {
        var checks = new V1.UnpinCheck[pins.Length];
        await PollAsync([.. Enumerable.Range(0, pins.Length)], wait, async chunk =>
        {
            var request = new V1.CheckUnpinsRequest { Pins = { chunk.Select(index => ToUnpinned(pins[index])) }, MayStay = mayStay };
            var response = await peer.UnaryAsync(
                "CheckUnpins", call => peer.Search.CheckUnpinsAsync(request, call), ServiceClients.CallDeadline, cancellationToken);
            foreach (var (index, check) in chunk.Zip(response.Checks))
                checks[index] = check;
            return chunk.Where(index => IsWaiting(checks[index], wait));
        }, cancellationToken);
        return Array.ConvertAll(checks, check => check.Error.Length > 0
            ? ApiStatus.Create(StatusCode.Aborted, ErrorCause.CopiesRemain, check.Error)
            : !IsWaiting(check, wait) ? null
            : ApiStatus.Create(
                StatusCode.DeadlineExceeded, ErrorCause.CopiesRemain, "it left the pinset; " + string.Join("; ", check.Pending)));
    }

    /// <summary>Repeats a check, which returns the items that are still pending, until there are none or the wait times out.</summary>
    private async Task PollAsync<T>(
        List<T> pending, PinWait? wait, Func<T[], Task<IEnumerable<T>>> check, CancellationToken cancellationToken)
    {
        var started = peer.Time.GetTimestamp();
        for (var interval = Polls.First; ; interval = Polls.Next(interval))
        {
            var chunks = pending.Chunk(ApiLimits.MaxStatuses);
            pending = [];
            foreach (var chunk in chunks)
                pending.AddRange(await check(chunk));
            var left = (wait?.Timeout?.ToTimeSpan() ?? DefaultTimeout) - peer.Time.GetElapsedTime(started);
            if (pending.Count == 0 || left <= TimeSpan.Zero)
                return;
            await Task.Delay(interval < left ? interval : left, peer.Time, cancellationToken);
        }
    }

    /// <summary>Returns the fields of a removed pin that lead to its holders.</summary>
    private static V1.Pin ToUnpinned(Pin pin) => new()
    {
        Cid = ApiFields.ParseCid(pin.Cid, "cid"),
        Type = (V1.PinType)pin.Type,
        Allocations = { OperationFields.ParsePeers(pin.Allocations, "allocations") },
        Reference = pin.Reference.Length > 0 ? ApiFields.ParseCid(pin.Reference, "reference") : ByteString.Empty,
    };

    private static bool IsWaiting(V1.UnpinCheck check, PinWait wait) =>
        check.Pending.Count > 0 && (wait.Copies == 0 || check.Completed < wait.Copies);

    private static bool IsWaiting(PinStatus status, PinWait wait) =>
        status is { Found: true, Error: "" } && status.GoodCopies < GetGoal(status, wait);

    private static int GetGoal(PinStatus status, PinWait wait) => wait.Copies > 0 ? wait.Copies : status.NeededCopies;

    private static string Describe(PinCopy copy) =>
        $"; {(copy.PeerName.Length > 0 ? copy.PeerName : copy.Peer)}: "
        + (copy.Error.Length > 0 ? copy.Error : copy.State.ToString().ToLowerInvariant());
}
