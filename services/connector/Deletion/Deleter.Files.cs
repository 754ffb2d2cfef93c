using Cluster.Connector.Uploads;
using Cluster.Contracts;
using Cluster.Contracts.V1;
using Grpc.Core;
using KuboRpc;

namespace Cluster.Connector.Deletion;

// No request makes Kubo delete a block without walking all pins, so beside its own Kubo the peer deletes the files itself. It may delete
// only what Kubo's collection would delete with the anchors of Deleter.Collection.cs. Collecting/README.md explains each step.
public sealed partial class Deleter
{
    /// <summary>The peer's own Kubo; null if Kubo has to collect.</summary>
    public IOwnKubo? OwnKubo { get; init; }

    /// <summary>The places where the next collection looks for garbage; null if there is no <see cref="OwnKubo"/>.</summary>
    public GarbageNotes? Garbage { get; init; }

    private TimeProvider TimeProvider => timeProvider;

    private ILogger Logger => logger;

    /// <summary>Collects garbage without Kubo's collection. Returns false if that is not safe, so that Kubo has to collect.</summary>
    /// <exception cref="RpcException">The peer may not collect.</exception>
    internal async Task<bool> TryCollectFilesAsync(CollectionOrder order, IPinsetReader pinset, CancellationToken cancellationToken)
    {
        if (OwnKubo is not { } kubo)
            return false;
        var turn = await TakeTurnAsync();
        using var collection = new FileCollection(this, kubo, order, pinset, client);
        var isComplete = false;
        try
        {
            if (await collection.RunAsync(Garbage?.Take(order.IsFull), cancellationToken) is { } stop)
                return stop.Cause == StopCause.PutOff || LeaveToKubo(stop.Reason);
            isComplete = true;
            if (order.Automatic is null)
                collection.PurgeTable(cancellationToken);
            await pinset.NoteCollectionAsync(string.Empty, cancellationToken);
            return true;
        }
        catch (UnknownLinksException damage) when (damage.IsDamage)
        {
            // The caller heals the block, as after the same error of Kubo.
            var response = new RepoGcResponse { Keys = { new RepoGcKey { Error = damage.Message } } };
            response.UnreadableBlocks.Add(damage.Node.ToByteString());
            await order.SendAsync(response);
            await pinset.NoteCollectionAsync(damage.Message, cancellationToken);
            return true;
        }
        catch (Exception error) when (error is UnknownLinksException or IOException or UnauthorizedAccessException
            or KuboException { IsDaemonAway: false })
        {
            cancellationToken.ThrowIfCancellationRequested();
            return LeaveToKubo(error.Message);
        }
        catch (RpcException error)
        {
            cancellationToken.ThrowIfCancellationRequested();
            throw Refuse(error, DescribeOutcome());
        }
        finally
        {
            if (!isComplete)
                Garbage?.RequireFullCollection();
            turn.SetResult();
        }

        string DescribeOutcome() => collection.Deleted == 0 ? NothingCollected : "the collection has stopped";

        bool LeaveToKubo(string reason)
        {
            try
            {
                kubo.RestoreAll();
            }
            catch (Exception error) when (error is IOException or UnauthorizedAccessException)
            {
                // Kubo would take a node in the trash for missing, and delete the blocks below it unless they are pinned.
                var detail = $"a block cannot return from the trash: {error.Message}. Check the disk and the permissions of that directory";
                throw Refuse(new RpcException(new Status(StatusCode.FailedPrecondition, detail)), DescribeOutcome());
            }

            CollectorLog.LeftToKubo(logger, reason);
            return false;
        }
    }
}
