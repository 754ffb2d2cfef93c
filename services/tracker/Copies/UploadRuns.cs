using Cluster.Contracts.V1;
using Ipld;

namespace Cluster.Tracker.Copies;

/// <summary>Remembers the most recently active runs of uploads. Forgetting one only costs further hashing. Thread-safe.</summary>
public sealed class UploadRuns(PinTracker tracker, CopyVerifier verifier, TimeProvider timeProvider, CancellationToken stopping)
{
    private const int MaxRuns = 256;

    private readonly Lock _lock = new();
    private readonly OrderedDictionary<(string Id, bool TrustsBase), RunProver> _runs = [];

    /// <summary>Lets the coming pin of a piece count as its hash in one run, if the IPFS daemon will hash the blocks for it.</summary>
    internal async Task AnnounceAsync(UploadRun run, Cid piece, CancellationToken cancellationToken)
    {
        // The note is taken first, so that a restart of the IPFS daemon during the question voids it.
        var announced = tracker.Apply((core, now) => core.Checks.Announce(piece, now));
        if (announced is null || !await verifier.WillHashForPinAsync(piece, cancellationToken))
            return;
        lock (_lock)
            GetProver(run).Add(announced);
    }

    /// <inheritdoc cref="RunProver.HashSources"/>
    internal ScrubResponse HashSources(RunSources sources)
    {
        lock (_lock)
            return GetProver(sources.Run).HashSources(sources);
    }

    /// <inheritdoc cref="RunProver.FindProof"/>
    internal Task<bool>? GetProof(Cid root, RunSources sources, bool start)
    {
        lock (_lock)
        {
            var prover = GetProver(sources.Run);
            if (start)
                prover.StartProof(root, sources);
            return prover.FindProof(root);
        }
    }

    private RunProver GetProver(UploadRun run)
    {
        if (!_runs.Remove((run.Id, run.TrustsBase), out var prover))
            prover = new(tracker, verifier, run.TrustsBase, timeProvider, stopping);
        _runs.Add((run.Id, run.TrustsBase), prover);
        if (_runs.Count > MaxRuns)
        {
            _runs.GetAt(0).Value.Dispose();
            _runs.RemoveAt(0);
        }

        return prover;
    }
}
