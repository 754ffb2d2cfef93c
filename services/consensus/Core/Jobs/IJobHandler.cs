namespace Cluster.Consensus.Jobs;

/// <summary>The logic of some kinds of jobs. Its steps never overlap, so two of its jobs cannot overwrite each other's pins.</summary>
public interface IJobHandler
{
    /// <summary>The kinds that it handles.</summary>
    IReadOnlyList<JobKind> Kinds { get; }

    /// <summary>Returns whether a new job is permitted and has anything to look at.</summary>
    bool ShouldStart(JobKey job);

    /// <summary>Returns whether the reason for a job still holds after a restart or a failed step.</summary>
    bool ShouldResume(JobKey job);

    /// <summary>Does a bounded part of a job. It may be repeated after a failure or a restart.</summary>
    /// <returns>The new progress, with an empty cursor if the job is completed.</returns>
    Task<JobProgress> StepAsync(JobKey job, JobProgress progress, CancellationToken cancellationToken);
}
