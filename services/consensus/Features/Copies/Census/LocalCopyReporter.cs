using System.Runtime.CompilerServices;
using Cluster.Consensus.Replication;
using Cluster.Contracts;
using Cluster.Hosting.Clients;
using Google.Protobuf;
using Grpc.Core;
using Libp2p;
using V1 = Cluster.Contracts.V1;

namespace Cluster.Consensus.Census;

/// <summary>Streams the report of the local tracker, and relates it to the pinset of the peer that requests it. Thread-safe.</summary>
public sealed class LocalCopyReporter(
    IConsensus consensus, V1.CopyReportService.CopyReportServiceClient tracker, ProofFollowUp followUp, TimeProvider timeProvider)
{
    /// <summary>Creates the whole report of a peer whose copies do not count.</summary>
    public static V1.ReportCopiesResponse CreateError(PeerPresence presence, string error) =>
        new() { Header = new() { Presence = presence, Error = error }, Complete = true };

    /// <summary>Streams the report. If the request has a position, so has the header.</summary>
    /// <exception cref="RpcException">The tracker failed.</exception>
    public async IAsyncEnumerable<V1.ReportCopiesResponse> ReadAsync(
        PeerId caller, V1.ReportCopiesRequest request, [EnumeratorCancellation] CancellationToken cancellationToken)
    {
        if (!request.Position.IsEmpty && !await consensus.TryReachAsync(caller, request.Position.Memory, timeProvider, cancellationToken))
        {
            yield return CreateError(PeerPresence.Lagging, "its pinset is behind that of the counting peer");
            yield break;
        }

        // A report of given CIDs lists good copies, so it is true at any position.
        var local = request.Clone();
        local.AtLeastSequence = request.Cids.Count == 0 ? ReadSequence() : 0;
        using var call = StandstillLimit.Open(
            nameof(tracker.ReportCopies), options => tracker.ReportCopies(local, options), timeProvider, cancellationToken);
        await foreach (var page in call.ResponseStream.ReadAllAsync(cancellationToken))
        {
            if (page.Header is { } header && !request.Position.IsEmpty)
                header.Position = ByteString.CopyFrom(consensus.GetPosition());
            AcceptProof(request, page);
            MarkFirstFetches(page, request.CheckFirstFetch);
            yield return page;
        }
    }

    /// <summary>A holder that has joined the cluster after a request can then vouch for it when the earlier holders have gone.</summary>
    private void AcceptProof(V1.ReportCopiesRequest request, V1.ReportCopiesResponse page)
    {
        if (request.Unfetched.Count == 0)
            return;
        var proven = page.Copies.Where(HasNoPast).Select(static copy => copy.Cid).Intersect(request.Unfetched);
        consensus.State.Owners.MarkFirstFetches([.. proven.Select(static cid => cid.ToCid())]);
        if (proven.Any())
            followUp.OnProof();
    }

    private static bool HasNoPast(V1.ReportedCopy copy) =>
        copy is { MayBeLost: false, Size: 0, State: CopyState.Failed or CopyState.Waiting };

    /// <summary>The holders say this and not the counting peer, which may have been away or not yet a member when a user pinned.</summary>
    private void MarkFirstFetches(V1.ReportCopiesResponse page, bool includesUntried)
    {
        var tried = page.Copies.Where(copy => HasNoPast(copy) && (includesUntried || copy.State == CopyState.Failed || copy.Attempts > 0));
        if (consensus.State.Requests.Totals.Requests == 0 || !tried.Any())
            return;
        using var snapshot = consensus.State.CreateSnapshot();
        foreach (var copy in tried)
            copy.FirstFetch = snapshot.Owned.IsFirstFetch(copy.Cid.ToCid());
    }

    private ulong ReadSequence()
    {
        using var snapshot = consensus.State.CreateSnapshot();
        return snapshot.Totals.Sequence;
    }
}
