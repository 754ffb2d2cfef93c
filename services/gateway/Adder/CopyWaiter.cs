using Cluster.Contracts;
using Cluster.Contracts.V1;
using Cluster.Gateway.Clients;
using Google.Protobuf;
using Ipld;
using Retries;

namespace Cluster.Gateway.Adder;

/// <summary>
/// Waits until holders report the pins that they make after the commit. <see cref="AcknowledgementRule"/> says whether that is enough.
/// </summary>
/// <param name="peer">Clients of the services.</param>
/// <param name="goal">The required copies.</param>
/// <param name="pinned">Destinations that have pinned the upload. Their trackers may not know that yet.</param>
/// <param name="batch">The pins of the upload that are expedited together, so that they do not wait one after another.</param>
internal sealed class CopyWaiter(ServiceClients peer, CopyGoal goal, IReadOnlyList<ByteString> pinned, IReadOnlyList<Pin> batch)
{
    private const int MaxAttempts = 3;

    private static readonly Backoff Polls = new(TimeSpan.FromMilliseconds(10), TimeSpan.FromSeconds(1), Factor: 1.25);

    /// <summary>The time after which a pin that is still queued is worth a further call to its holders.</summary>
    private static readonly TimeSpan ExpediteDelay = TimeSpan.FromMilliseconds(250);

    /// <summary>Waits until a root has its copies.</summary>
    /// <returns>The error if too few peers make progress; otherwise null.</returns>
    public async Task<AddException?> WaitAsync(Cid root, AcknowledgementTerms terms, CancellationToken cancellationToken)
    {
        TimeSpan idle = TimeSpan.Zero;
        var firstAttempts = new Dictionary<ByteString, int>();
        long started = peer.Time.GetTimestamp();
        long polled = started;
        for (TimeSpan interval = Polls.First; ; interval = Polls.Next(interval))
        {
            var call = new Call { Status = new StatusRequest { Cid = root.ToByteString() } };
            GlobalPinInfo status = (await peer.CallAsync(call, cancellationToken)).Status;
            IReadOnlyList<ByteString> allocations = terms.FollowsMove
                ? [.. terms.Holders.Union(status.Peers.Where(IsHolder).Select(static info => info.Peer)).Except(terms.Draining)]
                : terms.Holders;
            PinInfo[] others = [.. status.Peers.Where(info => allocations.Contains(info.Peer) && !pinned.Contains(info.Peer))];
            PinInfo[] missing = [.. others.Where(static info => info.Status != TrackerStatus.Pinned)];
            int copies = pinned.Count + others.Length - missing.Length;
            foreach (PinInfo info in missing.Where(static info => info.Status == TrackerStatus.Pinning))
                firstAttempts.TryAdd(info.Peer, info.AttemptCount);
            PinInfo[] working = [.. missing.Where(info => !HasFailed(info, firstAttempts))];
            int failed = missing.Length - working.Length;

            // A queued pin waits only for other pins, each of which makes progress or fails.
            bool awaitsQueue = allocations.Count - failed >= goal.Required && working.Any(IsQueued);
            if (!awaitsQueue && !working.Any(static info => info.Status == TrackerStatus.Pinning))
                idle += peer.Time.GetElapsedTime(polled);
            polled = peer.Time.GetTimestamp();

            // The drain has yet to choose the peers that take the place of the drained ones.
            int unchosen = terms.FollowsMove ? Math.Max(0, goal.Required - allocations.Count) : 0;
            AddStep step = goal.DecideAfterStatus(copies, allocations.Count + unchosen - copies - failed, idle);
            if (step == AddStep.Acknowledge)
                return null;
            if (step == AddStep.Fail)
            {
                string reasons = string.Concat(missing.Select(Describe))
                    + string.Concat(terms.Draining.Select(static drained => $"; {drained.ToPeerId()}: is being drained"));
                return new AddException($"{goal.Describe(copies, root)}, which stays in the pinset{reasons}")
                {
                    Cause = ErrorCause.TooFewCopies,
                };
            }

            PinInfo[] queued = [.. working.Where(IsQueued)];
            if (queued.Length > 0 && peer.Time.GetElapsedTime(started) >= ExpediteDelay)
                await ExpediteAsync(queued.Select(static info => info.Peer), cancellationToken);
            await Task.Delay(interval, peer.Time, cancellationToken);
        }
    }

    private async Task ExpediteAsync(IEnumerable<ByteString> holders, CancellationToken cancellationToken)
    {
        var request = new ExpeditePinsRequest { Roots = { batch.Select(static pin => pin.Cid) }, Holders = { holders } };
        await peer.SendAsync(new DeltaService.DeltaServiceClient(peer.Consensus).ExpeditePinsAsync, request, cancellationToken);
    }

    private static bool IsHolder(PinInfo info) =>
        info.Status is TrackerStatus.PinQueued or TrackerStatus.Pinning or TrackerStatus.Pinned or TrackerStatus.PinError;

    private static bool IsQueued(PinInfo info) => info.Status == TrackerStatus.PinQueued;

    /// <summary>A tracker can begin its next attempt before the error is polled, so the number of attempts counts too.</summary>
    private static bool HasFailed(PinInfo info, Dictionary<ByteString, int> firstAttempts) =>
        info.Status is TrackerStatus.PinError or TrackerStatus.ClusterError
        || (firstAttempts.TryGetValue(info.Peer, out int first) && info.AttemptCount - first >= MaxAttempts);

    private static string Describe(PinInfo info) => $"; {FailureList.Name(info.Peer, info.PeerName)}: " + info switch
    {
        { Error.Length: > 0 } => info.Error.ReplaceLineEndings(" "),
        { Status: TrackerStatus.Pinning } => $"is at attempt {info.AttemptCount} of its pin",
        _ => "has not started to pin",
    };
}
