using Cluster.Contracts;
using Cluster.Contracts.Api.V1;
using Cluster.Gateway.Clients;
using Google.Protobuf;
using Grpc.Core;
using V1 = Cluster.Contracts.V1;

namespace Cluster.Gateway.PublicApi.Pins;

/// <summary>Reads the statuses of pins, and waits until their copies are made or removed.</summary>
internal sealed class PinStatusReader(ServiceClients peer)
{
    public const int MaxCids = 200;

    private static readonly TimeSpan DefaultTimeout = TimeSpan.FromMinutes(10);
    private static readonly TimeSpan MinPollInterval = TimeSpan.FromMilliseconds(20);
    private static readonly TimeSpan MaxPollInterval = TimeSpan.FromSeconds(1);

    /// <summary>Rejects a wait that cannot succeed, before anything is written.</summary>
    public static void Validate(PinWait? wait, V1.PinOptions? options = null)
    {
        if (wait?.Copies < 0)
            throw ApiStatus.InvalidArgument("wait.copies", "it cannot be negative");
        if (wait?.Timeout is { Seconds: < 0 or > TimeSpan.SecondsPerDay } or { Nanos: < 0 or > 999_999_999 })
            throw ApiStatus.InvalidArgument("wait.timeout", "expected 0 to 24 hours");
        if (options?.ReplicationFactorMax > 0 && wait?.Copies > options.ReplicationFactorMax)
            throw ApiStatus.InvalidArgument("wait.copies", "it is more than max_copies");
    }

    /// <summary>Returns the error for the last status of a wait; null if it has its copies.</summary>
    public static RpcException? GetError(PinStatus status, PinWait? wait)
    {
        if (wait is null || (status.Found && status.GoodCopies >= GetGoal(status, wait)))
            return null;
        if (!status.Found)
            return ApiStatus.WithDetails(PinLookup.CreateNotFound());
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
            var counts = await CountEitherVersionAsync([.. chunk.Select(cid => ApiFields.ParseCid(cid, "cids"))], cancellationToken);
            foreach (var (cid, count) in chunk.Zip(counts))
                statuses[cid] = ApiPinMapper.ToApi(cid, count);
            return chunk.Where(cid => wait is not null && IsWaiting(statuses[cid], wait));
        }, cancellationToken);
        return statuses;
    }

    /// <summary>Waits for the copies of pins, and returns the error of each, if it has one.</summary>
    public async Task<RpcException?[]> WaitForCopiesAsync(V1.Pin[] pins, PinWait wait, CancellationToken cancellationToken)
    {
        var cids = Array.ConvertAll(pins, pin => ApiFields.FormatCid(pin.Cid));
        var statuses = await ReadAsync(cids, wait, cancellationToken);
        return Array.ConvertAll(cids, cid => GetError(statuses[cid], wait));
    }

    /// <summary>Waits until the holders of removed pins have unpinned them, and returns the error of each, if it has one.</summary>
    public async Task<RpcException?[]> WaitForUnpinsAsync(V1.Pin[] pins, PinWait wait, CancellationToken cancellationToken)
    {
        var checks = new V1.UnpinCheck[pins.Length];
        await PollAsync([.. Enumerable.Range(0, pins.Length)], wait, async chunk =>
        {
            var request = new V1.CheckUnpinsRequest { Pins = { chunk.Select(index => new V1.Pin(pins[index]) { Options = null }) } };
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

    /// <summary>Counts the copies of each CID or, if it has no pin, those of its other version.</summary>
    private async Task<V1.PinCount[]> CountEitherVersionAsync(ByteString[] cids, CancellationToken cancellationToken)
    {
        var counts = await CountAsync(cids, cancellationToken);
        var others = new List<(int Index, ByteString Cid)>();
        for (var i = 0; i < cids.Length; i++)
        {
            if (counts[i].Pin is null && cids[i].ToCid().TryGetOtherVersion(out var other))
                others.Add((i, other.ToByteString()));
        }

        var substitutes = others.Count > 0 ? await CountAsync(others.Select(other => other.Cid), cancellationToken) : [];
        foreach (var (other, count) in others.Zip(substitutes))
            counts[other.Index] = count;
        return counts;
    }

    private async Task<V1.PinCount[]> CountAsync(IEnumerable<ByteString> cids, CancellationToken cancellationToken)
    {
        var request = new V1.CountPinsRequest { Cids = { cids } };
        var response = await peer.UnaryAsync(
            "CountPins", call => peer.Search.CountPinsAsync(request, call), ServiceClients.CallDeadline, cancellationToken);
        return [.. response.Counts];
    }

    /// <summary>Repeats a check, which returns the items that are still pending, until there are none or the wait times out.</summary>
    private async Task PollAsync<T>(
        List<T> pending, PinWait? wait, Func<T[], Task<IEnumerable<T>>> check, CancellationToken cancellationToken)
    {
        var started = peer.Time.GetTimestamp();
        for (var interval = MinPollInterval; ; interval = interval * 1.5 < MaxPollInterval ? interval * 1.5 : MaxPollInterval)
        {
            var chunks = pending.Chunk(MaxCids);
            pending = [];
            foreach (var chunk in chunks)
                pending.AddRange(await check(chunk));
            var left = (wait?.Timeout?.ToTimeSpan() ?? DefaultTimeout) - peer.Time.GetElapsedTime(started);
            if (pending.Count == 0 || left <= TimeSpan.Zero)
                return;
            await Task.Delay(interval < left ? interval : left, peer.Time, cancellationToken);
        }
    }

    private static bool IsWaiting(V1.UnpinCheck check, PinWait wait) =>
        check.Pending.Count > 0 && (wait.Copies == 0 || check.Completed < wait.Copies);

    private static bool IsWaiting(PinStatus status, PinWait wait) =>
        status is { Found: true, Error: "" } && status.GoodCopies < GetGoal(status, wait);

    private static int GetGoal(PinStatus status, PinWait wait) => wait.Copies > 0 ? wait.Copies : status.NeededCopies;

    private static string Describe(PinCopy copy) =>
        $"; {(copy.PeerName.Length > 0 ? copy.PeerName : copy.Peer)}: "
        + (copy.Error.Length > 0 ? copy.Error : copy.State.ToString().ToLowerInvariant());
}
