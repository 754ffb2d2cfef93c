using System.Globalization;
using Cluster.Consensus.Peering;
using Cluster.Consensus.Peerset;
using Cluster.Contracts;
using Cluster.Model;
using KuboRpc;
using Libp2p;
using Microsoft.Extensions.Logging;

namespace Cluster.Simulation.Tests.Clusters;

/// <summary>Publishes the metrics of a peer, and raises an alert when the pings of another one stop.</summary>
internal sealed class SimMonitor(PeerProcess process, ILogger logger)
{
    private readonly Machine _machine = process.Machine;
    private readonly Dictionary<PeerId, Metric> _pings = [];

    /// <summary>The product's estimate of the other peers' clocks.</summary>
    public PeerClocks Clocks { get; } = new(2 * process.Machine.Cluster.Settings.PingInterval, process.Clock, logger);

    /// <summary>The metrics that were published last.</summary>
    public Metric[] Published { get; private set; } = [];

    private TimeSpan Interval => _machine.Cluster.Settings.PingInterval;

    private long NextExpiry => GoTime.Now(process.Clock).UnixNanoseconds + (long)(2 * Interval).TotalNanoseconds;

    public async Task RunAsync()
    {
        using var timer = new PeriodicTimer(Interval, process.Clock);
        do
        {
            var metrics = Published = [.. Measure(_machine.IsIpfsUp ? await process.Connector.GetStatAsync() : default)];
            process.Metrics.Update(metrics, []);
            _machine.Cluster.Network.Traffic?.PublishMetrics(_machine, metrics);
            _machine.Cluster.Network.Broadcast(process, other => other.Monitor.Receive(metrics));
            foreach (var ping in _pings.Values.Where(ping => ping.IsExpired(GoTime.Now(process.Clock))).ToList())
            {
                _pings.Remove(ping.Peer);
                process.Metrics.Update([], [ping]);
                var now = process.Clock.GetUtcNow();
                if (process.Older is { } older)
                    process.Watch(older.RepinAsync(ping.Peer));
                else
                    process.Get<AlertHandler>().Handle(new() { Metric = ping.ToMessage(), TriggeredAt = now.ToMessage() });
            }
        }
        while (await timer.WaitForNextTickAsync(process.Killed));
    }

    /// <summary>Delivers the metrics that the peer would have sent at the end of a leap in time, so that it does not look dead.</summary>
    public void Renew()
    {
        Published = Array.ConvertAll(Published, metric => metric with { Expire = NextExpiry });
        process.Metrics.Update(Published, []);
        foreach (var other in _machine.Cluster.Network.GetNeighbors(process))
            other.Monitor.Receive(Published);
    }

    public void Receive(Metric[] sent)
    {
        Metric[] metrics = [.. sent.Select(Clocks.Correct).Where(metric => !metric.IsDiscarded(GoTime.Now(process.Clock)))];
        process.Metrics.Update(metrics, []);
        foreach (var ping in metrics.Where(metric => metric.Name == "ping"))
            _pings[ping.Peer] = ping;
    }

    private IEnumerable<Metric> Measure(RepoStat space)
    {
        var metric = new Metric { Peer = _machine.Id, Valid = true, Expire = NextExpiry };
        var isDown = _machine.IsIpfsUp ? "false" : "true";
        var collecting = process.Connector.IsCollecting ? ",\"ipfs_collecting\":true" : "";
        var ping = $$"""{"peer_name":"{{_machine}}","ipfs_id":"{{_machine.IpfsId}}","ipfs_down":{{isDown}}{{collecting}} }""";
        yield return metric with { Name = "ping", Value = ping };
        yield return metric with { Name = "tag:group", Value = _machine.Region, Partitionable = true };
        if (_machine.IsVolunteer && _machine.Cluster.BrokenFeature != BrokenFeature.CountsSkippedCopies)
            yield return metric with { Name = "tag:volunteer", Value = $"{_machine.Budget}" };
        if (_machine.Cluster.Rules is { IsActive: true } rules)
        {
            yield return metric with { Name = "tag:zone", Value = rules.GetTags(_machine).Zone };
            yield return metric with { Name = "tag:org", Value = rules.GetTags(_machine).Org };
        }

        // A full peer has no valid metric, so that it gets no allocations.
        var free = Math.Max(0, (long)space.StorageMax - (long)space.RepoSize);
        var text = free.ToString(CultureInfo.InvariantCulture);
        if (_machine.IsIpfsUp)
            yield return metric with { Name = "freespace", Value = text, Weight = free, Valid = free > 0 };
    }
}
