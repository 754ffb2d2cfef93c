using Cluster.Consensus.Metrics;
using Cluster.Hosting.Workers;
using Cluster.Pinset;

namespace Cluster.Consensus.Events;

/// <summary>The parts that all webhooks share.</summary>
internal sealed record WebhookDependencies(
    PinStore State, EventFeed Feed, CopyDemand Demand, WebhookSender Sender, WorkerRunner Workers, TimeProvider Time,
    ILoggerFactory Loggers, MetricCache Metrics, Random Random);
