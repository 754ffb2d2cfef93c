using System.Security.Cryptography;
using System.Text.Json.Nodes;
using Cluster.Connector.Deletion;
using Cluster.Hosting.Stores;
using KuboRpc;

namespace Cluster.Connector.Writing;

/// <summary>Permits the writing of files once for each run of Kubo, after the proof of the collector.</summary>
/// <param name="client">The peer's own Kubo.</param>
/// <param name="kubo">Makes the proof.</param>
/// <param name="files">The directory of blocks.</param>
/// <param name="announcer">Is told whether Kubo would announce new blocks.</param>
/// <param name="timeProvider">Dates an obstacle.</param>
/// <param name="logger">Logs a new obstacle.</param>
internal sealed class WritingPermit(
    KuboClient client, IOwnKubo kubo, BlockFiles files, BlockAnnouncer announcer, TimeProvider timeProvider, ILogger logger)
    : IWritingPermit, IDisposable
{
    private static readonly TimeSpan ObstacleTtl = TimeSpan.FromSeconds(10);

    private readonly SemaphoreSlim _turn = new(1);

    // Kubo empties this directory whenever it starts, so the file exists only as long as the run for which it was created.
    private readonly string _runMark = Path.Join(files.Folder.Root, ".temp", "cluster-proof");
    private volatile Verdict? _verdict;
    private string? _logged;

    /// <summary>Whether Kubo is in the public network, where others find a block only if it has been announced.</summary>
    public bool IsPublic { get; init; }

    public async ValueTask<string?> FindObstacleAsync(CancellationToken cancellationToken)
    {
        await _turn.WaitAsync(cancellationToken);
        try
        {
            if (_verdict is { } known && IsValid(known))
                return known.Obstacle;
            _verdict = null;
            var obstacle = await TryProveAsync(cancellationToken);
            _verdict = new(obstacle, timeProvider.GetTimestamp());
            if (obstacle is not null && obstacle != _logged)
                WritingLog.LeftToKubo(logger, obstacle);
            _logged = obstacle;
            return obstacle;
        }
        catch (KuboException error)
        {
            // Kubo is away, which says nothing about its next run.
            return error.Message;
        }
        finally
        {
            _turn.Release();
        }
    }

    public void Doubt() => _verdict = null;

    public void Dispose() => _turn.Dispose();

    private bool IsValid(Verdict verdict) =>
        verdict.Obstacle is null ? File.Exists(_runMark) : timeProvider.GetElapsedTime(verdict.Time) < ObstacleTtl;

    private async Task<string?> TryProveAsync(CancellationToken cancellationToken)
    {
        try
        {
            // The mark comes first, so that a restart during the proof voids it.
            await files.Disk.RunAsync(CreateMark);
            return FindObstacle(JsonNode.Parse(await client.ConfigKeyAsync("Datastore", cancellationToken)))
                ?? await PrepareAnnouncementsAsync(cancellationToken)
                ?? await kubo.FindObstacleAsync(cancellationToken);
        }
        catch (Exception error) when (error is IOException or UnauthorizedAccessException or KuboException { IsDaemonAway: false })
        {
            return error.Message;
        }
    }

    private static string? FindObstacle(JsonNode? datastore) =>
        new DatastoreSpec(datastore?["Spec"]).FlatStores.Any(static store => store["sync"]?.ToString() != "true")
            ? "the flatfs of Kubo does not have \"sync\": true"
            : datastore?["BloomFilterSize"]?.ToString() is not (null or "0")
                ? "Kubo would not find the files, because Datastore.BloomFilterSize is not 0"
                : null;

    /// <summary>The mark takes the way of a block, which shows that files can be created and renamed.</summary>
    private void CreateMark()
    {
        var temporary = Path.Join(files.Incoming, RandomNumberGenerator.GetHexString(16, lowercase: true));
        files.Disk.CreateDirectory(files.Incoming);
        files.Disk.Create(temporary, []);
        try
        {
            if (!files.Disk.TryRename(temporary, _runMark))
                throw new IOException($"Kubo has no directory {Path.GetDirectoryName(_runMark)}");
        }
        finally
        {
            files.Disk.Delete(temporary);
        }
    }

    private async Task<string?> PrepareAnnouncementsAsync(CancellationToken cancellationToken)
    {
        var isExpected = await client.ReadNetworkSettingsAsync(cancellationToken) is not { AnnouncesEachBlock: false };
        announcer.IsEnabled = isExpected && KuboTraits.ProvidesOnce(await client.GetAgentAsync(cancellationToken));

        // In a private network, Bitswap asks every connected node without an announcement.
        return isExpected && !announcer.IsEnabled && IsPublic
            ? "Provide.Strategy is \"all\", and Kubo can announce the files that the peer writes only from version 0.42 on"
            : null;
    }

    private sealed record Verdict(string? Obstacle, long Time);
}
