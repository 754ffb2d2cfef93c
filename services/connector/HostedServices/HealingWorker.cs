using System.Text.Json;
using System.Text.Json.Nodes;
using Cluster.Connector.Healing;
using Cluster.Hosting.Stores;
using KuboRpc;
using Retries;

namespace Cluster.Connector.HostedServices;

/// <summary>Warns once of an IPFS daemon that does not sync, and restores the pins that an interrupted healing left suspended.</summary>
internal sealed class HealingWorker(
    KuboClient client, IpfsHealthWatcher health, ContentHealer healer, PinSuspender pins, TimeProvider timeProvider, ILogger logger)
    : BackgroundService
{
    private static readonly Backoff Intervals = new(TimeSpan.FromSeconds(30), TimeSpan.FromHours(1));

    /// <summary>Returns whether a <c>Datastore.Spec</c> has a flatfs with <c>sync: false</c>, at any depth.</summary>
    internal static bool HasUnsyncedFlatfs(string spec) =>
        new DatastoreSpec(JsonNode.Parse(spec)).FlatStores.Any(static store => store["sync"]?.GetValueKind() == JsonValueKind.False);

    protected override async Task ExecuteAsync(CancellationToken stoppingToken)
    {
        await health.WatchAsync(stoppingToken).FirstAsync(state => state.Up, stoppingToken);
        await WarnIfUnsyncedAsync(stoppingToken);
        var interval = Intervals.First;
        while (true)
        {
            foreach (var pin in pins.Pins)
                await RestoreAsync(pin, stoppingToken);
            interval = pins.Pins.Count == 0 ? Intervals.First : Intervals.Next(interval);
            await Task.Delay(interval, timeProvider, stoppingToken);
            await health.WatchAsync(stoppingToken).FirstAsync(state => state.Up, stoppingToken);
        }
    }

    private async Task RestoreAsync(SuspendedPin pin, CancellationToken cancellationToken)
    {
        try
        {
            if (pins.Pins.Contains(pin) && await healer.HealAsync(pin.Cid, pin.IsDirect, cancellationToken) is { } obstacle)
                HealingLog.NotRestored(logger, pin.Cid, obstacle);
        }
        catch (KuboException error)
        {
            HealingLog.NotRestored(logger, pin.Cid, error.Message);
        }
    }

    private async Task WarnIfUnsyncedAsync(CancellationToken cancellationToken)
    {
        try
        {
            if (HasUnsyncedFlatfs(await client.ConfigKeyAsync("Datastore/Spec", cancellationToken)))
                HealingLog.BlocksNotSynced(logger);
        }
        catch (Exception error) when (error is KuboException or JsonException)
        {
            HealingLog.DatastoreUnknown(logger, error.Message);
        }
    }
}
