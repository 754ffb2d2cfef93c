using Cluster.Consensus.Pinning;
using Cluster.Consensus.Replication;
using Cluster.Model;

namespace Cluster.Consensus.Handover;

/// <summary>Collects steps, and commits them in order in pages that are small enough not to hold up others. Not thread-safe.</summary>
internal sealed class PageWriter(IConsensus consensus, PinOperations pins, PinScope scope)
{
    private const int MaxOperations = 1000;

    // New labels of the shared pins add up to half as much again, and a call to the Raft leader has at most 8 MiB.
    private const int MaxBytes = 1 << 20;

    private readonly List<StateOperation> _operations = [];
    private int _bytes;

    /// <summary>Adds operations that must be committed together.</summary>
    public ValueTask AddAsync(StateOperation[] step, CancellationToken cancellationToken) =>
        AddAsync(step, staysWithLast: false, cancellationToken);

    /// <summary>Adds such a step, which can ask to share the commit of the last one as far as their bytes allow.</summary>
    public async ValueTask AddAsync(StateOperation[] step, bool staysWithLast, CancellationToken cancellationToken)
    {
        if (_bytes >= MaxBytes || (_operations.Count >= MaxOperations && !staysWithLast))
            await FlushAsync(cancellationToken);
        _operations.AddRange(step);
        _bytes += step.Sum(static operation => operation.Pin is { } pin ? PinProtobuf.Size(pin) : 0);
    }

    /// <summary>Commits what has been collected, and returns when the local pinset shows it.</summary>
    public async Task FlushAsync(CancellationToken cancellationToken)
    {
        cancellationToken.ThrowIfCancellationRequested();
        if (_operations.Count == 0)
            return;
        await pins.WriteAsync(scope, _operations[0].Cid, [.. _operations], cancellationToken);
        await consensus.SynchronizeAsync(cancellationToken);
        _operations.Clear();
        _bytes = 0;
    }
}
