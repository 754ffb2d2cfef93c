using Cluster.Consensus.Pinning;
using Cluster.Consensus.Replication;
using Cluster.Consensus.Sites;
using Cluster.Contracts;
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
    TimeProvider timeProvider,
    ILogger logger) : Api.BackupService.BackupServiceBase
{
    private const int MaxIdLength = 100;

    private static readonly TimeSpan CatchUpTimeout = TimeSpan.FromMinutes(2);
    private static readonly TimeSpan DefaultWarnAfter = TimeSpan.FromHours(36);

    public override Task ExportPinset(
        Api.ExportPinsetRequest request, IServerStreamWriter<Api.ExportPinsetResponse> responseStream, ServerCallContext context) =>
        lifetime.RunUntilStoppingAsync(context, async cancellationToken =>
        {
            // The other peers send a follower neither blocks nor counts.
            planner.ThrowIfFollower();
            await ThrowIfOutdatedAsync(cancellationToken);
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
        var (options, records) = (RestoreInput.Check(request.Options), RestoreInput.Parse(request.Lines));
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
        if (request.Id.Length is 0 or > MaxIdLength || request.Id.Any(char.IsControl))
            throw Invalid($"the ID of a backup has 1 to {MaxIdLength} characters, and no control characters");
        if (request is not { StartTime.Seconds: > 0, UnsavedCount: >= 0, WarnAfter: null or { Seconds: >= 0 and <= int.MaxValue } })
            throw Invalid("a backup needs its start time, and neither its count nor its duration can be negative");

        // A client whose clock is ahead must not keep the backup looking fresh.
        var started = DateTimeOffset.FromUnixTimeSeconds(Math.Min(request.StartTime.Seconds, timeProvider.GetUtcNow().ToUnixTimeSeconds()));
        await sites.CatchUpAsync(context.CancellationToken);
        var completed = request.UnsavedCount == 0 ? started : consensus.State.LastBackup?.Completed;
        var warnAfter = request.WarnAfter is { } given ? TimeSpan.FromSeconds(given.Seconds) : DefaultWarnAfter;
        var record = new BackupRecord(request.Id, started, request.UnsavedCount, completed, warnAfter).ToPin();
        await pins.WriteAsync(context.GetScope(), record.Cid, [StateOperation.Put(record)], context.CancellationToken);
        return new();
    }

    private static ClusterException Invalid(string text) => new(ClusterErrorKind.InvalidArgument, text);

    private async Task<Api.RestoreRecordsResponse> RestoreAsync(PinScope scope, List<Pin> records, Api.RestoreOptions options)
    {
        using var snapshot = consensus.State.CreateSnapshot();
        var rule = new SavedRecordRule(consensus.State, snapshot, options, GoTime.Now(timeProvider));
        var response = new Api.RestoreRecordsResponse { Results = { records.ConvertAll(rule.Decide) } };
        if (options.ValidateOnly || rule.Writes.Count == 0)
            return response;
        await sites.WriteAsync(scope, [.. rule.Writes.Select(StateOperation.Put)]);
        var restored = response.Results.Where(static result => result.Outcome == Api.RestoreOutcome.Restored);
        foreach (var result in restored.Where(static result => result.Kind is "user" or "key"))
            BackupLog.AccessRestored(logger, scope.Author ?? "a client without credentials", result.Kind, result.Name);
        return response;
    }

    /// <summary>Fails unless the pinset has the changes of the other peers. A peer that is the only member needs none.</summary>
    private async Task ThrowIfOutdatedAsync(CancellationToken cancellationToken)
    {
        using var deadline = new Deadline(CatchUpTimeout, timeProvider, cancellationToken);
        try
        {
            await consensus.CaughtUpAsync(deadline.Token);
            if (await consensus.CatchUpWithPeersAsync(deadline.Token) == PeerContact.Current
                || (await known.GetQuorumAsync(deadline.Token)).Members.Count <= 1)
            {
                return;
            }
        }
        catch (OperationCanceledException) when (deadline.HasExpired)
        {
            // The error below says it.
        }

        throw new ClusterException(
            ClusterErrorKind.Unavailable,
            "this peer has not caught up with its cluster, so a backup might lack pins. Start another peer, or use --host with one that "
            + "reaches the others. If they are gone for good, say so with 'peers drain NAME...'");
    }
}
