using System.Globalization;
using Cluster.Contracts.V1;
using Cluster.Hosting.Configuration;

namespace Cluster.Hosting.Workers;

/// <summary>Creates the findings of <c>doctor</c> about workers.</summary>
public static class WorkerFindings
{
    /// <summary>One or two failures are usual while another service restarts, so they are only a note.</summary>
    private const int MinFailuresOfProblem = 3;

    /// <summary>Returns a finding for each worker whose last step has failed.</summary>
    public static IEnumerable<Finding> Create(IEnumerable<WorkerStatus> statuses) =>
        statuses.Where(static status => status.State == WorkerState.Failing).Select(Describe);

    private static Finding Describe(WorkerStatus status)
    {
        var failures = status.ConsecutiveFailures == 1 ? "once" : $"{status.ConsecutiveFailures} times in a row";
        var success = status.LastSuccess is { } time
            ? "it last succeeded at " + time.UtcDateTime.ToString("yyyy-MM-dd HH:mm:ss 'UTC'", CultureInfo.InvariantCulture)
            : "it has not succeeded since the start";
        return Findings.Create(
            "worker",
            $"the background worker {status.Name} has failed {failures} ({success}): {status.LastError}",
            $"it retries by itself; if the error stays, search this peer's log for \"{status.Name}\"",
            isNote: status.ConsecutiveFailures < MinFailuresOfProblem);
    }
}
