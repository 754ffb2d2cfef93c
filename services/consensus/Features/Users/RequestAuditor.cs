using Cluster.Consensus.Census;
using Cluster.Consensus.Pinning;
using Cluster.Consensus.Replication;
using Cluster.Model;
using Cluster.Model.PinningService;
using Cluster.Pinset.SystemRecords;
using Ipld;

namespace Cluster.Consensus.Users;

/// <summary>
/// Measures users' requests, and ends those that expire, pass a quota or cannot be fetched. Sizes are not replicated: rewriting a request
/// would undo its concurrent removal. So every peer that writes does this for itself. Not thread-safe.
/// </summary>
public sealed class RequestAuditor(IConsensus consensus, PinOperations pins, ICopyCensus census, ILogger logger)
{
    private const int PageSize = 256;

    /// <summary>Removes the expired requests, and returns whether others will expire.</summary>
    public async Task<bool> ExpireAsync(DateTimeOffset now, IExpiryClock clock, CancellationToken cancellationToken)
    {
        var end = GoTime.FromDateTimeOffset(now);
        while (true)
        {
            var next = Read(owned => owned.ListExpiring().FirstOrDefault()?.ExpireAt);
            if (next is null || next >= end)
                return next is not null;

            if (await clock.GetAgreedTimeAsync(cancellationToken) is not { } agreed)
                return true;
            end = agreed;
            if (Read(owned => owned.ListExpiring().TakeWhile(each => each.ExpireAt < end).Take(PageSize).ToArray()) is [_, ..] page)
                await pins.WriteAsync(PinScope.All, page[0].Cid, pins.Owned.PlanRemoval(page), cancellationToken);
        }
    }

    public bool HasRequests(SizeQueue queue) => Read(owned => owned.ListQueue(queue).Any());

    /// <summary>Requests the copies of each content of a queue once.</summary>
    public async Task MeasureAsync(SizeQueue queue, DateTimeOffset now, CancellationToken cancellationToken)
    {
        PinningRequestId after = default;
        while (Read(owned => owned.ListQueue(queue, after).Take(PageSize).ToArray()) is [.., var last] page)
        {
            var states = await ReadStatesAsync(page, cancellationToken);
            consensus.State.Owners.Record(
                queue, page.Select(request => (request, states.GetValueOrDefault(request.Cid).Bytes, GetNext(request, states, queue))));
            if (queue == SizeQueue.Fetching)
            {
                // A stale peer would bring a removed request back.
                await consensus.StateMergedAsync(cancellationToken);
                await FailAsync(FindFailures(page, states, now), now, cancellationToken);
            }

            if (page.Length < PageSize)
                return;
            after = last.Id;
        }
    }

    private static SizeQueue GetNext(PinningRequest request, Dictionary<Cid, FetchState> states, SizeQueue queue) =>
        !states.TryGetValue(request.Cid, out var state) ? SizeQueue.Unmeasured
        : !state.HasCopy ? queue
        : state.Bytes > 0 || request.Size > 0 ? SizeQueue.None : SizeQueue.Unmeasured;

    private async Task<Dictionary<Cid, FetchState>> ReadStatesAsync(PinningRequest[] page, CancellationToken cancellationToken)
    {
        var states = new Dictionary<Cid, FetchState>();
        await census.TakeAsync(
            new CensusQuery { Cids = [.. page.Select(request => request.Cid)] },
            counted =>
            {
                states[counted.Pin.Cid] = FetchState.FromCopies(counted.Copies, consensus.IsTrusted);
                return new(true);
            },
            cancellationToken);
        return states;
    }

    private List<PinningRequest> FindFailures(PinningRequest[] page, Dictionary<Cid, FetchState> states, DateTimeOffset now)
    {
        var failed = new List<PinningRequest>();
        using var snapshot = consensus.State.CreateSnapshot();
        foreach (var requests in page.Where(each => !states.GetValueOrDefault(each.Cid).HasCopy).GroupBy(each => each.Owner))
        {
            if (!consensus.State.Access.Current.Users.TryGetValue(requests.Key, out var user))
                continue;
            var used = snapshot.Owned.GetUsage(user.Name).Bytes;
            var sizes = new List<(PinningRequest Request, long Size)>();
            foreach (var request in requests)
            {
                // A replaced version keeps further pins out, but must not end the fetch that would free it.
                var counted = snapshot.Owned.GetSize(request);
                sizes.Add((request, Math.Max(request.GetOwnSize(counted), Math.Min(counted, states.GetValueOrDefault(request.Cid).Bytes))));
                used -= counted - sizes[^1].Size;
            }

            // The largest first: without it the others may fit.
            foreach (var (request, size) in sizes.OrderBy(pair => -pair.Size))
            {
                // The owner may have removed the request, or uploaded its content, while the peers reported.
                if (states.GetValueOrDefault(request.Cid).FindFailure(request, size, user, used, now) is { } reason
                    && snapshot.Requests.FindRequest(request.Id) is { Failure.Length: 0 } present && present.Size == request.Size)
                {
                    failed.Add(present with { Failure = reason });
                    used -= size;
                }
            }
        }

        return failed;
    }

    private async Task FailAsync(List<PinningRequest> failed, DateTimeOffset now, CancellationToken cancellationToken)
    {
        if (failed.Count == 0)
            return;
        var (batch, time) = (pins.BeginBatch(), GoTime.FromDateTimeOffset(now));
        foreach (var request in failed)
            batch.Add(PinScope.All, request.Cid, null, StateOperation.Put(request.ToPin()), StateOperation.Settle(request.Cid, time));
        await batch.CommitAsync(cancellationToken);
        failed.ForEach(request => UsersLog.RequestFailed(logger, request.Owner, request.Cid, request.Failure));
    }

    private T Read<T>(Func<OwnedPinReader, T> read)
    {
        using var snapshot = consensus.State.CreateSnapshot();
        return read(snapshot.Owned);
    }
}
