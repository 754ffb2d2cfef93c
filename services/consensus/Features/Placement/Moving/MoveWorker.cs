using System.Diagnostics.Metrics;
using Cluster.Consensus.Replication;
using Cluster.Hosting.Workers;
using Retries;

namespace Cluster.Consensus.Placement;

/// <summary>Paces one of the two halves of moves. They are separate workers, so that slow confirmations do not hold up transfers.</summary>
public abstract class MoveWorker(IConsensus consensus) : IWorker
{
    /// <summary>The pause while there is no work.</summary>
    protected static readonly TimeSpan IdleInterval = TimeSpan.FromSeconds(1);

    private static readonly Backoff PromptDelays = new(TimeSpan.FromMilliseconds(20), TimeSpan.FromMilliseconds(200));

    private Task _jobsChanged = Task.CompletedTask;
    private TimeSpan _delay = PromptDelays.First;
    private bool _isCaughtUp;

    /// <inheritdoc/>
    public abstract string Name { get; }

    /// <summary>Whether work is in progress whose end should be noticed soon.</summary>
    protected abstract bool IsBusy { get; }

    /// <summary>The pause after a step that got further.</summary>
    protected virtual TimeSpan DelayAfterProgress => PromptDelays.First;

    /// <summary>The longest pause while work is in progress.</summary>
    protected virtual TimeSpan MaxBusyDelay => PromptDelays.Max;

    /// <inheritdoc/>
    public async Task<Pace> StepAsync(CancellationToken cancellationToken)
    {
        _jobsChanged = consensus.State.Jobs.WhenChanged;
        if (!_isCaughtUp)
            await consensus.CaughtUpAsync(cancellationToken);
        _isCaughtUp = true;
        await consensus.StateMergedAsync(cancellationToken);
        if (await AdvanceAsync(cancellationToken))
            _delay = DelayAfterProgress;
        else if (IsBusy)
            _delay = Lengthen(_delay);
        else
            _delay = IdleInterval;
        return Pace.IdleFor(_delay);
    }

    /// <inheritdoc/>
    public Task WaitAsync(CancellationToken cancellationToken) => _jobsChanged.WaitAsync(cancellationToken);

    /// <summary>Does the work that is possible now, and returns whether it got further.</summary>
    protected abstract Task<bool> AdvanceAsync(CancellationToken cancellationToken);

    /// <summary>Long pauses grow slowly, so that the end of a long transfer is noticed within a sixth of its duration.</summary>
    private TimeSpan Lengthen(TimeSpan delay) =>
        (delay < PromptDelays.Max ? PromptDelays : new(PromptDelays.Max, MaxBusyDelay, Factor: 1.15)).Next(delay);
}

/// <summary>Runs the <see cref="MoveStarter"/> and publishes the number of its pending moves.</summary>
public sealed class MoveStartWorker : MoveWorker, IDisposable
{
    /// <summary>Each step counts copies on all peers and commits. While moves wait at their receivers, that need not be prompt.</summary>
    private static readonly TimeSpan RefillInterval = TimeSpan.FromMilliseconds(120);

    private readonly MoveStarter _starter;
    private readonly Meter _meter = new("Cluster.Consensus");

    public MoveStartWorker(IConsensus consensus, MoveStarter starter)
        : base(consensus)
    {
        _starter = starter;
        _meter.CreateObservableGauge("ipfscluster_moves_pending", Measure, description: "Moves that this peer has queued or in transfer");
    }

    /// <inheritdoc/>
    public override string Name => "move-starter";

    /// <inheritdoc/>
    protected override bool IsBusy => _starter.IsTransferring;

    /// <inheritdoc/>
    protected override TimeSpan DelayAfterProgress => _starter.HasReserve ? RefillInterval : base.DelayAfterProgress;

    /// <summary>Each step asks all peers, and the transfer of content that no peer has never ends.</summary>
    protected override TimeSpan MaxBusyDelay => IdleInterval;

    /// <inheritdoc/>
    public void Dispose() => _meter.Dispose();

    /// <inheritdoc/>
    protected override Task<bool> AdvanceAsync(CancellationToken cancellationToken) => _starter.StepAsync(cancellationToken);

    private IEnumerable<Measurement<int>> Measure() => Enum.GetValues<MoveReason>().Select(reason => new Measurement<int>(
        _starter.GetPending(reason), new KeyValuePair<string, object?>("reason", reason.ToString().ToLowerInvariant())));
}

/// <summary>Runs the <see cref="MoveFinisher"/>.</summary>
public sealed class MoveFinishWorker(IConsensus consensus, MoveFinisher finisher) : MoveWorker(consensus)
{
    /// <inheritdoc/>
    public override string Name => "move-finisher";

    /// <inheritdoc/>
    protected override bool IsBusy => finisher.HasMore;

    /// <inheritdoc/>
    protected override Task<bool> AdvanceAsync(CancellationToken cancellationToken) => finisher.StepAsync(cancellationToken);
}
