using V1 = Cluster.Contracts.V1;

namespace Cluster.Consensus;

/// <summary>The alerts since the start. After more than 1000 the list restarts.</summary>
public sealed class AlertList
{
    private const int MaxAlerts = 1000;

    private readonly Lock _lock = new();
    private readonly List<V1.Alert> _alerts = [];

    /// <summary>Adds an alert.</summary>
    public void Add(V1.Alert alert)
    {
        lock (_lock)
        {
            if (_alerts.Count > MaxAlerts)
                _alerts.Clear();
            _alerts.Add(alert);
        }
    }

    /// <summary>All of them, the newest first.</summary>
    public IReadOnlyList<V1.Alert> NewestFirst()
    {
        lock (_lock)
        {
            var alerts = _alerts.ToArray();
            Array.Reverse(alerts);
            return alerts;
        }
    }
}
