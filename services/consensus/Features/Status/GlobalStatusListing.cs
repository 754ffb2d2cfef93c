using Cluster.Consensus.Clients;
using Cluster.Consensus.RawMessages;
using Cluster.Consensus.Replication;
using Cluster.Model;
using Libp2p;
using V1 = Cluster.Contracts.V1;

namespace Cluster.Consensus.Status;

/// <summary>
/// Lists statuses of all members by merging their sorted streams in bounded memory. A member that fails has an error for the rest of the list; the list fails only
/// if all members fail. The pins of failed and departed peers match the filter <c>cluster_error</c>.
/// </summary>
public sealed class GlobalStatusListing(
    IConsensus consensus, IPinTracker tracker, IRemotePeers remote, LocalPeer self, PinInfoBuilder reports, ClusterOptions settings)
{
    /// <summary>Bytes of a message, as long as the next item needs no waiting for.</summary>
    private const int MessageBytes = 128 << 10;

    private readonly AbsentPeerStatuses _absent = new(consensus.State, reports);

    /// <summary>Statuses that pass a mask (0: all). As in v1.1.6, a local list fails while the IPFS daemon is away.</summary>
    public Task StatusAllAsync(int mask, bool local, Func<RawMessage, Task> write, CancellationToken cancellationToken) => ListAsync(
        local,
        mask,
        (t, sequence, token) => local ? t.VerifiedStatusAllAsync(mask, sequence, token) : t.StatusAllAsync(mask, sequence, token),
        write,
        cancellationToken);

    /// <summary>Queues everything failed or lost again; what was queued.</summary>
    public Task RecoverAllAsync(bool local, Func<RawMessage, Task> write, CancellationToken cancellationToken) => ListAsync(
        local, null, (t, sequence, token) => t.RecoverAllAsync(sequence, token), write, cancellationToken);

    private delegate IAsyncEnumerable<PinInfoPage> StatusQuery(IPinTracker tracker, ulong sequence, CancellationToken cancellationToken);

    /// <summary>Writes messages of <c>GlobalPinInfoBatch</c>; a message is the callee's until its task completes.</summary>
    private async Task ListAsync(bool local, int? mask, StatusQuery ask, Func<RawMessage, Task> write, CancellationToken cancellationToken)
    {
        var sequence = consensus.State.Totals.Sequence;
        var members = local || settings.FollowerMode ? [self.Id] : await consensus.PeersAsync(cancellationToken);
        using var message = new RawMessage(128 << 10);
        var wantsErrors = ((mask ?? 0) & (int)TrackerStatus.ClusterError) != 0;
        var departed = !local && !settings.FollowerMode && (mask == 0 || wantsErrors) ? _absent.FindDeparted(members) : [];
        if (members.Count == 1 && departed.Length == 0)
            await CopyAsync(ask(tracker, sequence, cancellationToken), message, write);
        else
            await MergeAsync(members, departed, wantsErrors, ask, sequence, message, write, cancellationToken);
    }

    private async Task CopyAsync(IAsyncEnumerable<PinInfoPage> pages, RawMessage message, Func<RawMessage, Task> write)
    {
        StatusTranscoder? transcoder = null;
        try
        {
            await foreach (var page in pages)
            {
                transcoder ??= new StatusTranscoder(reports.IdentityOf(self.Id), consensus.State);
                message.Clear();
                transcoder.Transcode(page.Message.Span, message);
                if (message.Length > 0)
                    await write(message);
            }
        }
        finally
        {
            transcoder?.Dispose();
        }
    }

    private async Task MergeAsync(
        IReadOnlyList<PeerId> members, PeerId[] departed, bool wantsErrors, StatusQuery ask, ulong sequence, RawMessage message,
        Func<RawMessage, Task> write, CancellationToken cancellationToken)
    {
        await using var merge = new StatusMerger(reports, consensus.State) { ListRest = wantsErrors ? _absent.ListMember : null };
        foreach (var peer in members)
        {
            // Other peers number their changes otherwise.
            merge.Add(
                peer, token => peer == self.Id ? ask(tracker, sequence, token) : ask(remote.TrackerOf(peer), 0, token), cancellationToken);
        }

        foreach (var peer in departed)
            merge.AddSubstitute(peer, _absent.ListDeparted(peer));
        message.Clear();
        while (await merge.NextAsync(message))
        {
            if (message.Length < MessageBytes && merge.HasBufferedItem)
                continue;
            await write(message);
            message.Clear();
        }

        if (message.Length > 0)
            await write(message);
    }
}
