using Cluster.Hosting.Workers;

namespace Cluster.Consensus.Jobs;

/// <summary>Resumes the jobs that a restart interrupted.</summary>
public sealed class JobWorker(JobRunner jobs) : IWorker
{
    /// <summary>Time for the metrics of the other peers to arrive. Without them every holder would look dead.</summary>
    public static readonly TimeSpan ResumeDelay = TimeSpan.FromSeconds(30);

    /// <inheritdoc/>
    public string Name => "job-resumer";

    /// <inheritdoc/>
    public Pace FirstStep => Pace.After(ResumeDelay);

    /// <inheritdoc/>
    public Task<Pace> StepAsync(CancellationToken cancellationToken)
    {
        jobs.Resume();
        return Task.FromResult(Pace.Done);
    }
}
