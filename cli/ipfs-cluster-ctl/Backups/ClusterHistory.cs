using System.Security.Cryptography;
using Cluster.Backup;
using Cluster.Contracts.Api.V1;
using Cluster.RestClient;

namespace Cluster.Ctl.Backups;

/// <summary>The cluster's memory of its backups. A cluster that cannot update it, as without a quorum, is still backed up.</summary>
internal sealed class ClusterHistory(BackupSession session, BackupHistory history)
{
    private const int IdDigits = 12;

    private static readonly TimeSpan UpdateTimeout = TimeSpan.FromSeconds(30);

    private BackupHistory _history = history;

    /// <summary>The cluster's ID; null if it has none.</summary>
    public string? Cluster => _history.ClusterId is { Length: > 0 } id ? id : null;

    /// <summary>The entry for the location of this command; null if the cluster does not know it.</summary>
    public BackupLocation? Location => _history.Locations.FirstOrDefault(location => location.Name == session.Context.Store.Location);

    public string[] OwnBackups => [_history.LastBackupId, .. _history.Locations.Select(static at => at.BackupId)];

    public static async Task<ClusterHistory> ReadAsync(BackupSession session, CancellationToken cancellationToken) =>
        new(session, await session.Ctl.Client.CallAsync<BackupHistory>(new GetBackupHistoryRequest(), cancellationToken));

    /// <summary>Gives the cluster an ID if it has none. It is random, because a new cluster may well have the old secret.</summary>
    public Task IdentifyAsync(CancellationToken cancellationToken) => Cluster is null
        ? UpdateAsync(new() { ClusterId = RandomNumberGenerator.GetHexString(IdDigits, lowercase: true) }, cancellationToken)
        : Task.CompletedTask;

    public Task RememberAsync(string backupId, bool isMissing, CancellationToken cancellationToken) =>
        UpdateAsync(new() { Location = Describe(backupId, isMissing) }, cancellationToken);

    /// <summary>Makes the cluster the successor of the one that a backup has saved.</summary>
    public Task ContinueAsync(StoredBackup backup, CancellationToken cancellationToken)
    {
        var id = backup.Cluster == StoredBackup.UnknownCluster ? string.Empty : backup.Cluster;
        return UpdateAsync(new() { ClusterId = id, Replace = true, Location = Describe(backup.Id, isMissing: false) }, cancellationToken);
    }

    private BackupLocation Describe(string backupId, bool isMissing) =>
        new() { Name = session.Context.Store.Location, BackupId = backupId, Missing = isMissing };

    private async Task UpdateAsync(UpdateBackupHistoryRequest request, CancellationToken cancellationToken)
    {
        using var timeout = new CancellationTokenSource(UpdateTimeout, session.Ctl.Clock);
        using var linked = CancellationTokenSource.CreateLinkedTokenSource(timeout.Token, cancellationToken);
        try
        {
            _history = await session.Ctl.Client.CallAsync<BackupHistory>(request, linked.Token);
        }
        catch (Exception error) when (error is ClusterApiException or OperationCanceledException)
        {
            cancellationToken.ThrowIfCancellationRequested();
            var reason = timeout.IsCancellationRequested ? "the peer did not respond in time" : error.Message;
            session.Note($"the cluster has not noted {(request.Location is null ? "its ID for backups" : "this location")}: {reason}");
        }
    }
}
