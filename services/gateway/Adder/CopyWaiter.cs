using Cluster.Contracts;
using Cluster.Contracts.V1;
using Cluster.Gateway.Clients;
using Google.Protobuf;
using Ipld;

namespace Cluster.Gateway.Adder;

/// <summary>
/// Waits until holders report the pins that they make after the commit. <see cref="AcknowledgementRule"/> says whether that is enough.
/// </summary>
/// <param name="peer">Clients of the services.</param>
/// <param name="goal">The required copies.</param>
/// <param name="pinned">Destinations that have pinned the upload. Their trackers may not know that yet.</param>
internal sealed class CopyWaiter(ServiceClients peer, CopyGoal goal, IReadOnlyList<ByteString> pinned)
{
    private const int MaxAttempts = 3;

    private static readonly TimeSpan MinPollInterval = TimeSpan.FromMilliseconds(10);
    private static readonly TimeSpan MaxPollInterval = TimeSpan.FromSeconds(1);

    /// <summary>Waits until a root has its copies.</summary>
    /// <exception cref="AddException">Too few peers make progress.</exception>
    public async Task WaitAsync(Cid root, IReadOnlyList<ByteString> allocations, CancellationToken cancellationToken)
    {
        TimeSpan idle = TimeSpan.Zero;
        var firstAttempts = new Dictionary<ByteString, int>();
        long polled = peer.Time.GetTimestamp();
        for (TimeSpan interval = MinPollInterval; ; interval = interval < MaxPollInterval ? interval * 1.25 : interval)
        {
            var call = new Call { Status = new StatusRequest { Cid = root.ToByteString() } };
            GlobalPinInfo status = (await peer.CallAsync(call, cancellationToken)).Status;
            PinInfo[] others = [.. status.Peers.Where(info => allocations.Contains(info.Peer) && !pinned.Contains(info.Peer))];
            PinInfo[] missing = [.. others.Where(static info => info.Status != TrackerStatus.Pinned)];
            int copies = pinned.Count + others.Length - missing.Length;
            foreach (PinInfo info in missing.Where(static info => info.Status == TrackerStatus.Pinning))
                firstAttempts.TryAdd(info.Peer, info.AttemptCount);
            PinInfo[] working = [.. missing.Where(info => !HasFailed(info, firstAttempts))];
            int failed = missing.Length - working.Length;
            if (!working.Any(static info => info.Status == TrackerStatus.Pinning))
                idle += peer.Time.GetElapsedTime(polled);
            polled = peer.Time.GetTimestamp();

            AddStep step = goal.DecideAfterStatus(copies, allocations.Count - copies - failed, idle);
            if (step == AddStep.Acknowledge)
                return;
            if (step == AddStep.Fail)
            {
                string reasons = string.Concat(missing.Select(Describe));
                throw new AddException($"{goal.Describe(copies, root)}, which stays in the pinset{reasons}")
                {
                    Cause = ErrorCause.TooFewCopies,
                };
            }

            await Task.Delay(interval, peer.Time, cancellationToken);
        }
    }

    /// <summary>A tracker can begin its next attempt before the error is polled, so the number of attempts counts too.</summary>
    private static bool HasFailed(PinInfo info, Dictionary<ByteString, int> firstAttempts) =>
        info.Status is TrackerStatus.PinError or TrackerStatus.ClusterError
        || (firstAttempts.TryGetValue(info.Peer, out int first) && info.AttemptCount - first >= MaxAttempts);

    private static string Describe(PinInfo info) => $"; {info.Peer.ToPeerId()}: " + info switch
    {
        { Error.Length: > 0 } => info.Error.ReplaceLineEndings(" "),
        { Status: TrackerStatus.Pinning } => $"is at attempt {info.AttemptCount} of its pin",
        _ => "has not started to pin",
    };
}
