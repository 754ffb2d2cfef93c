using Cluster.Consensus.Pinning;
using Cluster.Hosting.PublicApi;
using Cluster.Pinset.SystemRecords;
using Api = Cluster.Contracts.Api.V1;
using V1 = Cluster.Contracts.V1;

namespace Cluster.Consensus.Folders;

/// <summary>The contacted peer's side of the calls that limit, keep and forget versions. Thread-safe.</summary>
internal sealed class EndingCalls(FolderFinder finder, FolderRecorder coordinator, LimitJudge judge)
{
    private const long MaxAgeSeconds = 100L * 365 * 24 * 3600;
    private const int MaxListed = 100;

    public async Task<Api.UpdateFolderResponse> SetLimitsAsync(
        FolderKey folder, PinScope scope, Api.UpdateFolderRequest request, CancellationToken cancellationToken)
    {
        Validate(request);
        var before = await finder.ReadAsync(
            snapshot => snapshot.GetLimits(FolderNames.GetHistory(snapshot, folder).Key), cancellationToken);
        if (request.DryRun)
            return await PreviewAsync(before.With(request), cancellationToken);

        // A coordinator of 2.5.0 would drop the calendar rules and end what they keep, so it must refuse the call.
        var hasCalendar = before.Calendar.IsSet || before.With(request).Calendar.IsSet;
        var response = new Api.UpdateFolderResponse();
        for (var again = true; again;)
        {
            V1.FolderCall call = hasCalendar ? new() { CalendarLimits = request } : new() { Limits = request };
            var answer = await CallAsync(folder, scope, call, cancellationToken);
            again = answer.Again;
            response.DroppedCount += answer.DroppedCount;
            response.SparedCount = answer.SparedCount;
        }

        response.Folder =
            await finder.ReadAsync(snapshot => FolderNames.GetHistory(snapshot, folder).ToMessage(snapshot), cancellationToken);
        return response;
    }

    public async Task<Api.ForgetFolderVersionResponse> ForgetAsync(
        FolderKey folder, PinScope scope, Api.ForgetFolderVersionRequest request, CancellationToken cancellationToken)
    {
        ThrowIfNoVersion(request.Version);
        var result = (await CallAsync(folder, scope, new() { Forget = request }, cancellationToken)).Result;
        return new() { Version = result.Version, Warnings = { result.Warnings } };
    }

    public async Task<Api.FolderVersion> KeepAsync(
        FolderKey folder, PinScope scope, Api.KeepFolderVersionRequest request, CancellationToken cancellationToken)
    {
        ThrowIfNoVersion(request.Version);
        return (await CallAsync(folder, scope, new() { Keep = request }, cancellationToken)).Result.Version;
    }

    private static void ThrowIfNoVersion(string version)
    {
        if (version.Length == 0)
            throw ApiStatus.InvalidArgument("version", "give the number, the ID or the CID of a version");
    }

    private static void Validate(Api.UpdateFolderRequest request)
    {
        (string Field, int Count)[] counts =
        [
            ("keep_versions", request.KeepVersions),
            ("keep_daily", request.KeepDaily),
            ("keep_weekly", request.KeepWeekly),
            ("keep_monthly", request.KeepMonthly),
        ];
        if (Array.Find(counts, static each => each.Count < 0).Field is { } field)
            throw ApiStatus.InvalidArgument(field, "expected a number of versions, or 0 for no limit");
        if (request.KeepAge is { } age && (age.Seconds is < 0 or > MaxAgeSeconds || age.Nanos != 0))
            throw ApiStatus.InvalidArgument("keep_age", "expected whole seconds of up to 100 years, or 0 for no limit");
    }

    /// <summary>The coordinator is not asked, because one of 2.5.0 would carry out a dry run.</summary>
    private async Task<Api.UpdateFolderResponse> PreviewAsync(FolderLimits limits, CancellationToken cancellationToken)
    {
        var facts = await judge.ReadFactsAsync(limits, cancellationToken);
        return await finder.ReadAsync(
            snapshot =>
            {
                var beyond = LimitRule.ListBeyond(snapshot, limits, facts.Now);
                var ending = LimitRule.SelectEnding(snapshot, beyond, facts.Safest).ToList();
                return new Api.UpdateFolderResponse
                {
                    Folder = FolderNames.GetHistory(snapshot, limits.Folder).ToMessage(snapshot, limits),
                    DroppedCount = ending.Count,
                    SparedCount = beyond.Count - ending.Count,
                    Ending = { ending.Take(MaxListed).Select(static version => version.ToMessage(isPinned: true)) },
                };
            },
            cancellationToken);
    }

    /// <summary>Makes a call that a coordinator of 2.5.0 does not know.</summary>
    public async Task<V1.FolderAnswer> CallAsync(FolderKey folder, PinScope scope, V1.FolderCall call, CancellationToken cancellationToken)
    {
        try
        {
            return await coordinator.CallAsync(folder, scope, call, cancellationToken);
        }
        catch (ClusterException error) when (error.Kind == ClusterErrorKind.Unimplemented)
        {
            var text = "the peer that orders the versions runs an earlier release, so nothing was changed. Upgrade all trusted peers first";
            throw new ClusterException(ClusterErrorKind.FailedPrecondition, text);
        }
    }
}
