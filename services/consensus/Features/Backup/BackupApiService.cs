using Cluster.Consensus.Pinning;
using Cluster.Consensus.Replication;
using Cluster.Consensus.Sites;
using Cluster.Contracts;
using Cluster.Hosting.Clocks;
using Cluster.Hosting.Workers;
using Cluster.Model;
using Cluster.Pinset.SystemRecords;
using Cluster.Pinset.Transfer;
using Google.Protobuf;
using Grpc.Core;
using Api = Cluster.Contracts.Api.V1;

namespace Cluster.Consensus.Backup;

/// <summary>The contract <c>ipfscluster.api.v1.BackupService</c>, except for <c>RestoreContent</c>. The gateway checks the role.</summary>
internal sealed class BackupApiService(
    IConsensus consensus,
    KnownMembers known,
    PinOperations pins,
    PinPlanner planner,
    SiteStore sites,
    BackupBlocks blocks,
    IHostApplicationLifetime lifetime,
    ClockGuard clock,
    TimeProvider timeProvider,
    ILogger logger) : Api.BackupService.BackupServiceBase
{
    private const int MaxIdLength = 100;
    private const int MaxLocationLength = 1000;

    private static readonly TimeSpan CatchUpTimeout = TimeSpan.FromMinutes(2);
    private static readonly TimeSpan HistoryTimeout = TimeSpan.FromSeconds(10);
    private static readonly TimeSpan DefaultWarnAfter = TimeSpan.FromHours(36);

    public override Task ExportPinset(
        Api.ExportPinsetRequest request, IServerStreamWriter<Api.ExportPinsetResponse> responseStream, ServerCallContext context) =>
        lifetime.RunUntilStoppingAsync(context, async cancellationToken =>
        {
            // The other peers send a follower neither blocks nor counts.
            planner.ThrowIfFollower();
            if (!await TryCatchUpAsync(CatchUpTimeout, cancellationToken))
                await responseStream.WriteAsync(request.AllowPartial ? new() { Partial = true } : throw Outdated(), cancellationToken);
            using var snapshot = consensus.State.CreateSnapshot();
            foreach (var lines in BackupLines.Write(snapshot))
            {
                // Escapes can make a line six times as long as its pin.
                for (var start = 0; start < lines.Length; start += MessagePages.MaxBytes)
                {
                    var part = lines.Slice(start, Math.Min(MessagePages.MaxBytes, lines.Length - start));
                    await responseStream.WriteAsync(new() { Lines = UnsafeByteOperations.UnsafeWrap(part) }, cancellationToken);
                }
            }
        });

    public override Task ReadBlocks(
        Api.ReadBlocksRequest request, IServerStreamWriter<Api.ReadBlocksResponse> responseStream, ServerCallContext context) =>
        lifetime.RunUntilStoppingAsync(
            context, token => blocks.ReadAsync(request.Blocks, response => responseStream.WriteAsync(response, token), token));

    public override Task<Api.RestoreRecordsResponse> RestoreRecords(Api.RestoreRecordsRequest request, ServerCallContext context)
    {
        var options = RestoreInput.Check(request.Options);
        var records = RestoreInput.Parse(request.Lines);
        if (records.Count > BackupLimits.MaxItems)
            throw Invalid($"a call restores at most {BackupLimits.MaxItems} records");
        if (context.GetCaller() is null && records.Exists(SavedRecordRule.ClosesApis))
        {
            throw new ClusterException(
                ClusterErrorKind.FailedPrecondition,
                "the saved cluster required credentials, and this one would be open to everybody. "
                + "Run 'users add --role admin NAME' and 'keys create NAME' first, and restore with that key");
        }

        // The lock of the sites keeps a new site from taking a name between the decision and its commit.
        return sites.ChangeAsync(() => RestoreAsync(context.GetScope(), records, options), context.CancellationToken);
    }

    public override async Task<Api.RecordBackupResponse> RecordBackup(Api.RecordBackupRequest request, ServerCallContext context)
    {
        planner.ThrowIfFollower();
        CheckText(request.Id, "the ID of a backup", MaxIdLength);
        if (request is not { StartTime.Seconds: > 0, UnsavedCount: >= 0, WarnAfter: null or { Seconds: >= 0 and <= int.MaxValue } })
            throw Invalid("a backup needs its start time, and neither its count nor its duration can be negative");

        // A client whose clock is ahead must not keep the backup looking fresh.
        var started = DateTimeOffset.FromUnixTimeSeconds(Math.Min(request.StartTime.Seconds, timeProvider.GetUtcNow().ToUnixTimeSeconds()));
        await sites.CatchUpAsync(context.CancellationToken);
        var completed = request is { UnsavedCount: 0, Partial: false } ? started : consensus.State.LastBackup?.Completed;
        var warnAfter = request.WarnAfter is { } given ? TimeSpan.FromSeconds(given.Seconds) : DefaultWarnAfter;
        var backup = new BackupRecord(request.Id, started, request.UnsavedCount, completed, warnAfter) { IsPartial = request.Partial };
        var record = backup.ToPin();
        await pins.WriteAsync(context.GetScope(), record.Cid, [StateOperation.Put(record)], context.CancellationToken);
        return new();
    }

    public override async Task<Api.BackupHistory> GetBackupHistory(Api.GetBackupHistoryRequest request, ServerCallContext context)
    {
        // A backup matters most when the others are down, so the local record has to do then.
        await TryCatchUpAsync(HistoryTimeout, context.CancellationToken);
        return ToMessage(consensus.State.BackupHistory);
    }

    public override Task<Api.BackupHistory> UpdateBackupHistory(Api.UpdateBackupHistoryRequest request, ServerCallContext context)
    {
        if (request.ClusterId.Length > 0)
            CheckText(request.ClusterId, "the ID of a cluster", MaxIdLength);
        if (request.Location is not null)
        {
            CheckText(request.Location.Name, "the name of a location", MaxLocationLength);
            CheckText(request.Location.BackupId, "the ID of a backup", MaxIdLength);
        }

        // The lock keeps two runs for different locations from overwriting each other's change.
        return sites.ChangeAsync(UpdateAsync, context.CancellationToken);

        async Task<Api.BackupHistory> UpdateAsync()
        {
            var history = consensus.State.BackupHistory;
            if (request.ClusterId.Length > 0 && (request.Replace || history.ClusterId.Length == 0))
                history = history with { ClusterId = request.ClusterId };
            if (request.Location is { } location)
                history = history.Remember(new(location.Name, location.BackupId, location.Missing ? timeProvider.GetUtcNow() : null));
            var record = history.ToPin(GoTime.Now(timeProvider));
            await pins.WriteAsync(context.GetScope(), record.Cid, [StateOperation.Put(record)], context.CancellationToken);
            return ToMessage(history);
        }
    }

    private static void CheckText(string text, string what, int maxLength)
    {
        if (text.Length == 0 || text.Length > maxLength || text.Any(char.IsControl))
            throw Invalid($"{what} has 1 to {maxLength} characters, and no control characters");
    }

    private static ClusterException Outdated() => new(
        ClusterErrorKind.Unavailable,
        "this peer has not caught up with its cluster, so a backup might lack pins. Start another peer, or use --host with one that "
        + "reaches the others. If they are gone for good, say so with 'peers drain NAME...'");

    private static ClusterException Invalid(string text) => new(ClusterErrorKind.InvalidArgument, text);

    private Api.BackupHistory ToMessage(BackupHistoryRecord history) => new()
    {
        ClusterId = history.ClusterId,
        LastBackupId = consensus.State.LastBackup?.Id ?? string.Empty,
        Locations =
        {
            history.Locations.Select(static location =>
                new Api.BackupLocation { Name = location.Name, BackupId = location.BackupId, Missing = location.MissedAt is not null }),
        },
    };

    private async Task<Api.RestoreRecordsResponse> RestoreAsync(PinScope scope, List<Pin> records, Api.RestoreOptions options)
    {
        using var snapshot = consensus.State.CreateSnapshot();
        var rule = new SavedRecordRule(consensus.State, snapshot, options, GoTime.FromDateTimeOffset(clock.GetSafeTime()));
        var response = new Api.RestoreRecordsResponse { Results = { records.ConvertAll(rule.Decide) } };
        if (options.ValidateOnly || rule.Writes.Count == 0)
            return response;
        await sites.WriteAsync(scope, [.. rule.Writes]);
        var restored = response.Results.Where(static result => result.Outcome == Api.RestoreOutcome.Restored);
        foreach (var result in restored.Where(static result => result.Kind is "user" or "key"))
            BackupLog.AccessRestored(logger, scope.Author ?? "a client without credentials", result.Kind, result.Name);
        return response;
    }

    /// <summary>Returns whether the pinset has the changes of the other peers. A peer that is the only member needs none.</summary>
    private async Task<bool> TryCatchUpAsync(TimeSpan timeout, CancellationToken cancellationToken)
    {
        using var deadline = new Deadline(timeout, timeProvider, cancellationToken);
        try
        {
            await consensus.CaughtUpAsync(deadline.Token);
            return await consensus.CatchUpWithPeersAsync(deadline.Token) == PeerContact.Current
                || (await known.GetQuorumAsync(deadline.Token)).Members.Count <= 1;
        }
        catch (Exception error) when (error is ClusterException || (error is OperationCanceledException && deadline.HasExpired))
        {
            // In Raft mode, the lack of a leader is an error.
            return false;
        }
    }
}
