using Cluster.Consensus.Replication;
using Cluster.Hosting.Workers;
using Cluster.Migration;
using Cluster.Model;
using Cluster.Pinset;
using Cluster.Pinset.RaftStore;
using Cluster.Storage;

namespace Cluster.Consensus.RaftReplication;

/// <summary>
/// Reports the pins of data that was put aside which the cluster lacks, and commits its revocations again. Nobody else can notice that a
/// cluster began with the export of a member that lagged.
/// </summary>
internal sealed class FormerDataWorker(IConsensus consensus, BackgroundCommit commit, PinStore state, RaftOptions options, ILogger logger)
    : IWorker
{
    public string Name => "former-data";

    /// <summary>Gives a pinset the removed pins of its predecessors. Call it before the pinset is in use.</summary>
    public static void CopyHistory(RaftOptions options, PinStore state, ILogger logger)
    {
        foreach (var former in options.Folder.ListUnread(options.BackupsRotate))
            Read(former, logger, () => FormerRaftData.CopyHistory(former, state));
    }

    public async Task<Pace> StepAsync(CancellationToken cancellationToken)
    {
        foreach (var former in options.Folder.ListUnread(options.BackupsRotate))
        {
            await consensus.CatchUpWithPeersAsync(cancellationToken);
            await RepeatEndingsAsync(former, cancellationToken);

            // A peer that is alone after a cleanup or an import has the pinset that its operator has chosen.
            if (former.HasDataOfVersion1 || (await consensus.PeersAsync(cancellationToken)).Count > 1)
                await Task.Run(() => Read(former, logger, () => Report(former, cancellationToken)), cancellationToken);
            former.MarkRead();
        }

        return Pace.Done;
    }

    /// <summary>Damage is a common reason to put data aside, so it must not stop the peer.</summary>
    private static void Read(RaftDataFolder former, ILogger logger, Action read)
    {
        try
        {
            read();
        }
        catch (Exception error) when (error is StorageException or UnreadableDataException or FormatException or InvalidDataException
            or IOException or UnauthorizedAccessException)
        {
            RaftStartLog.FormerDataUnreadable(logger, former.Root, error.Message);
        }
    }

    private async Task RepeatEndingsAsync(RaftDataFolder former, CancellationToken cancellationToken)
    {
        Pin[] endings = [];
        Read(former, logger, () => endings = FormerRaftData.FindLostEndings(former, state.Access.Current));
        if (endings.Length == 0)
            return;
        await commit(Array.ConvertAll(endings, StateOperation.Put), cancellationToken);
        RaftStartLog.EndingsRepeated(logger, endings.Length, former.Root);
    }

    private void Report(RaftDataFolder former, CancellationToken cancellationToken)
    {
        if (FormerRaftData.RecordMissing(former, state, cancellationToken) is { Count: > 0 } missing)
            RaftStartLog.PinsMissing(logger, missing.Count, former.Root, string.Join(' ', missing.First));
    }
}
