using Cluster.Model;
using Grpc.Core;

namespace Cluster.Contracts;

/// <summary>Converts metrics and alerts.</summary>
public static class MetricMapper
{
    /// <summary>Returns the message of a metric.</summary>
    public static V1.Metric ToMessage(this Metric metric)
    {
        ArgumentNullException.ThrowIfNull(metric);
        return new V1.Metric
        {
            Name = metric.Name,
            Peer = metric.Peer.ToByteString(),
            Value = metric.Value,
            Expire = metric.Expire,
            Valid = metric.Valid,
            Weight = metric.Weight,
            Partitionable = metric.Partitionable,
            ReceivedAt = metric.ReceivedAt,
        };
    }

    /// <summary>Reads a metric.</summary>
    /// <exception cref="RpcException">INVALID_ARGUMENT: the metric is invalid; see <see cref="Metric.Validate"/>.</exception>
    public static Metric ToModel(this V1.Metric metric)
    {
        ArgumentNullException.ThrowIfNull(metric);
        var result = new Metric
        {
            Name = metric.Name,
            Peer = metric.Peer.ToOptionalPeerId(),
            Value = metric.Value,
            Expire = metric.Expire,
            Valid = metric.Valid,
            Weight = metric.Weight,
            Partitionable = metric.Partitionable,
            ReceivedAt = metric.ReceivedAt,
        };
        return result.Validate() is { } error ? throw InvalidArgument.Error(error) : result;
    }

    /// <summary>Returns the message of an alert.</summary>
    public static V1.Alert ToMessage(this Alert alert)
    {
        ArgumentNullException.ThrowIfNull(alert);
        return new V1.Alert { Metric = alert.Metric.ToMessage(), TriggeredAt = alert.TriggeredAt.ToMessage() };
    }

    /// <summary>Reads an alert.</summary>
    /// <exception cref="RpcException">INVALID_ARGUMENT: the alert has no valid metric.</exception>
    public static Alert ToModel(this V1.Alert alert)
    {
        ArgumentNullException.ThrowIfNull(alert);
        return new Alert((alert.Metric ?? new V1.Metric()).ToModel(), alert.TriggeredAt.ToModel());
    }
}
