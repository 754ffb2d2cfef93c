using System.Diagnostics.Metrics;

namespace Cluster.Hosting.Workers;

/// <summary>Publishes the status of workers as metrics with the label <c>worker</c>.</summary>
internal static class WorkerMetrics
{
    private const int MaxErrorLength = 200;

    /// <summary>Publishes the metrics until the result is disposed.</summary>
    public static Meter Publish(Func<IReadOnlyList<WorkerStatus>> getStatuses)
    {
        var meter = new Meter("Cluster.Workers");
        meter.CreateObservableGauge(
            "ipfscluster_worker_state",
            () => getStatuses().SelectMany(MeasureStates),
            description: "1 for the state that a background worker is in, and 0 for the other states");
        meter.CreateObservableCounter(
            "ipfscluster_worker_failures_total",
            () => getStatuses().Select(static status => new Measurement<long>(status.Failures, Label("worker", status.Name))),
            description: "Steps of a background worker that have failed");
        meter.CreateObservableGauge(
            "ipfscluster_worker_last_success_timestamp_seconds",
            () => getStatuses().Select(static status => new Measurement<long>(ToSeconds(status.LastSuccess), Label("worker", status.Name))),
            description: "Time of the last successful step of a background worker, or 0 if there was none");
        meter.CreateObservableGauge(
            "ipfscluster_worker_last_error_timestamp_seconds",
            () => getStatuses().Where(static status => status.LastError is not null).Select(MeasureLastError),
            description: "Time of the last failed step of a background worker, with its message");
        return meter;
    }

    private static IEnumerable<Measurement<long>> MeasureStates(WorkerStatus status) => Enum.GetValues<WorkerState>().Select(state =>
        new Measurement<long>(
            state == status.State ? 1 : 0, Label("worker", status.Name), Label("state", state.ToString().ToLowerInvariant())));

    private static Measurement<long> MeasureLastError(WorkerStatus status)
    {
        var firstLine = status.LastError!.Split('\n')[0];
        var error = firstLine.Length > MaxErrorLength ? firstLine[..MaxErrorLength] : firstLine;
        return new(ToSeconds(status.LastFailure), Label("worker", status.Name), Label("error", error));
    }

    private static long ToSeconds(DateTimeOffset? time) => time?.ToUnixTimeSeconds() ?? 0;

    private static KeyValuePair<string, object?> Label(string name, string value) => new(name, value);
}
