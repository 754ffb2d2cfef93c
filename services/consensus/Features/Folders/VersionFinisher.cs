using Cluster.Consensus.Replication;
using Cluster.Contracts;
using Cluster.Model;
using Cluster.Pinset.SystemRecords;
using Api = Cluster.Contracts.Api.V1;
using V1 = Cluster.Contracts.V1;

namespace Cluster.Consensus.Folders;

/// <summary>
/// Takes a staged root through the wait for its copies to its record, or else unpins it. It keeps no state, so a call that a restart has
/// interrupted can be repeated. Thread-safe.
/// </summary>
internal sealed partial class VersionFinisher(
    IConsensus consensus, StagedRoots staged, FolderRecorder recorder, Readiness readiness, TimeProvider timeProvider, ILogger logger)
{
    /// <param name="scope">The caller.</param>
    /// <param name="version">The change.</param>
    /// <param name="submitted">The options that the base had when the change began.</param>
    /// <param name="waitAsync">Waits until the root has its copies.</param>
    /// <param name="cancellationToken">Gives the change up, unless it has its copies.</param>
    /// <exception cref="ClusterException">It has failed. If the kind is Unavailable, the version may exist all the same.</exception>
    public async Task<Api.ChangeFolderResponse> FinishAsync(
        PinScope scope, V1.NewVersion version, PinOptions submitted, Func<CancellationToken, Task> waitAsync,
        CancellationToken cancellationToken)
    {
        var folder = new FolderKey(scope.Owner ?? "", version.Name);
        var root = version.Root.ToCid();
        var isNew = consensus.State.Folders.Current.Find(folder)?.FindById(version.Id) is null;
        var wasStaged = false;
        try
        {
            if (isNew)
                await WaitAndRenewAsync(cancellationToken);

            // A coordinator of 2.5.0 does not clear the expiry together with the record, and a version must never have it.
            if (isNew && version.IsStaged && !consensus.JoinsClaims)
            {
                wasStaged = await IsStagedAsync(scope, version, submitted);
                await staged.ExtendAsync(scope, root, GetOptions(scope, version, submitted), CancellationToken.None);
            }
        }
        catch (Exception error) when (error is ClusterException or OperationCanceledException && !readiness.IsStopping)
        {
            await AbandonIfStagedAsync(scope, version, submitted);
            throw;
        }

        try
        {
            var answer = await recorder.CallAsync(folder, scope, new() { Commit = version }, CancellationToken.None);

            // Such a coordinator may have connected only now.
            if (version.IsStaged && !consensus.JoinsClaims)
                await staged.ExtendAsync(scope, root, GetOptions(scope, version, submitted), CancellationToken.None);
            return answer.Result;
        }
        catch (ClusterException error) when (error.Kind is not (ClusterErrorKind.Unavailable or ClusterErrorKind.Internal))
        {
            // Without its short expiry, a user's pin could no longer be told from a lasting one.
            if (wasStaged)
                await AbandonAsync(scope, version, submitted);
            else if (!(version.OutlastsConflict && error.Cause == ErrorCause.VersionConflict))
                await AbandonIfStagedAsync(scope, version, submitted);
            throw;
        }

        async Task WaitAndRenewAsync(CancellationToken token)
        {
            using var ended = CancellationTokenSource.CreateLinkedTokenSource(token);
            var waiting = waitAsync(ended.Token);
            try
            {
                while (version.IsStaged && !waiting.IsCompleted)
                {
                    if (await Task.WhenAny(waiting, Task.Delay(StagedRoots.RenewalInterval, timeProvider, ended.Token)) != waiting)
                        await RenewAsync(scope, version, GetOptions(scope, version, submitted), token);
                }

                await waiting;
            }
            finally
            {
                await ended.CancelAsync();
            }
        }
    }

    /// <summary>Unpins the root of a change that has failed, unless another caller has pinned it meanwhile.</summary>
    public async Task AbandonIfStagedAsync(PinScope scope, V1.NewVersion version, PinOptions submitted)
    {
        if (await IsStagedAsync(scope, version, submitted))
            await AbandonAsync(scope, version, submitted);
    }

    [LoggerMessage(9701, LogLevel.Warning, "a change of the folder {Name} has failed, and its pin may be left: {Reason}")]
    private static partial void NotAbandoned(ILogger logger, string name, string reason);

    [LoggerMessage(9702, LogLevel.Warning, "could not renew the pin of a change of the folder {Name}, and will try again: {Reason}")]
    private static partial void NotRenewed(ILogger logger, string name, string reason);

    private async Task RenewAsync(PinScope scope, V1.NewVersion version, PinOptions options, CancellationToken cancellationToken)
    {
        cancellationToken.ThrowIfCancellationRequested();
        try
        {
            await staged.RenewAsync(scope, version.Root.ToCid(), options, cancellationToken);
        }
        catch (ClusterException error)
        {
            NotRenewed(logger, version.Name, error.Message);
        }
    }

    private async Task<bool> IsStagedAsync(PinScope scope, V1.NewVersion version, PinOptions submitted) => version.IsStaged
        && await staged.IsStagedAsync(scope, version.Root.ToCid(), GetOptions(scope, version, submitted), CancellationToken.None);

    private PinOptions GetOptions(PinScope scope, V1.NewVersion version, PinOptions submitted)
    {
        var folder = new FolderKey(scope.Owner ?? "", version.Name);
        using var snapshot = consensus.State.CreateSnapshot();
        return VersionPins.FindModel(snapshot, folder.Owner, version.Base.ToCid()) is { } model
            ? VersionPins.GetOptions(snapshot, folder, version, model)
            : submitted;
    }

    private async Task AbandonAsync(PinScope scope, V1.NewVersion version, PinOptions submitted)
    {
        try
        {
            var end = new V1.EndChangeRequest { Id = version.Id, Name = version.Name, StagedRoot = version.Root };
            await recorder.CallAsync(new(scope.Owner ?? "", version.Name), scope, new() { End = end }, CancellationToken.None);

            // Another peer may have made the same root a version at the same time. A user then has two requests, and the newer one counts.
            var root = version.Root.ToCid();
            if (consensus.State.Folders.Current.ListKeepers(scope.Owner ?? "", root).Any())
                await staged.ExtendAsync(scope, root, GetOptions(scope, version, submitted), CancellationToken.None);
        }
        catch (ClusterException error)
        {
            // The caller must get the first error.
            NotAbandoned(logger, version.Name, error.Message);
        }
    }
}
