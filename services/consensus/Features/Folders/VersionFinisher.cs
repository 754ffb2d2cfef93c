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
        var hasCleared = false;
        if (consensus.State.Folders.Current.Find(folder)?.FindById(version.Id) is null)
        {
            try
            {
                await WaitAndRenewAsync(cancellationToken);

                // The expiry goes first. A version that could still expire might outlive its base, and pass its expiry on to the next.
                hasCleared = await IsStagedAsync();
                if (version.IsStaged)
                    await staged.ExtendAsync(scope, root, GetOptions(), CancellationToken.None);
            }
            catch (Exception error) when (error is ClusterException or OperationCanceledException && !readiness.IsStopping)
            {
                if (await IsStagedAsync())
                    await AbandonAsync(scope, folder, version, GetOptions());
                throw;
            }
        }

        try
        {
            return (await recorder.CallAsync(folder, scope, new() { Commit = version }, CancellationToken.None)).Result;
        }
        catch (ClusterException error) when (hasCleared && error.Kind is not (ClusterErrorKind.Unavailable or ClusterErrorKind.Internal))
        {
            // If the expiry was gone before, an earlier call may have committed the change, or somebody else wants the pin.
            await AbandonAsync(scope, folder, version, GetOptions());
            throw;
        }

        async Task<bool> IsStagedAsync() =>
            version.IsStaged && await staged.IsStagedAsync(scope, root, GetOptions(), CancellationToken.None);

        PinOptions GetOptions()
        {
            using var snapshot = consensus.State.CreateSnapshot();
            return VersionPins.FindModel(snapshot, folder.Owner, version.Base.ToCid())?.Options ?? submitted;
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
                        await RenewAsync(scope, version, GetOptions(), token);
                }

                await waiting;
            }
            finally
            {
                await ended.CancelAsync();
            }
        }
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
            await staged.ExtendAsync(scope, version.Root.ToCid(), await staged.ShortenAsync(options, cancellationToken), cancellationToken);
        }
        catch (ClusterException error)
        {
            NotRenewed(logger, version.Name, error.Message);
        }
    }

    private async Task AbandonAsync(PinScope scope, FolderKey folder, V1.NewVersion version, PinOptions options)
    {
        try
        {
            var end = new V1.EndChangeRequest { Id = version.Id, Name = version.Name, StagedRoot = version.Root };
            await recorder.CallAsync(folder, scope, new() { End = end }, CancellationToken.None);

            // Another peer may have made the same root a version at the same time, and the staged pin may have won against its pin.
            var root = version.Root.ToCid();
            if (consensus.State.Folders.Current.ListKeepers(folder.Owner, root).Any())
                await staged.ExtendAsync(scope, root, options, CancellationToken.None);
        }
        catch (ClusterException error)
        {
            // The caller must get the first error.
            NotAbandoned(logger, version.Name, error.Message);
        }
    }
}
