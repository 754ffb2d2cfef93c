using Cluster.Consensus.Census;
using Cluster.Consensus.Clients;
using Cluster.Consensus.Metrics;
using Cluster.Consensus.PeerCalls;
using Cluster.Consensus.Replication;
using Cluster.Contracts;
using Ipld;
using Libp2p;
using Api = Cluster.Contracts.Api.V1;
using V1 = Cluster.Contracts.V1;

namespace Cluster.Consensus.Reach;

/// <summary>Collects from the peers what <see cref="HolderRule"/> and <see cref="PublicVerdictRule"/> judge. Thread-safe.</summary>
internal sealed class PublicAccessChecker(
    IConsensus consensus, IPeerCalls calls, ICopyCensus census, IClusterDagReader dags, MetricCache metrics)
{
    /// <summary>So many peers without a copy are asked too, because the search for a holder must run on another peer.</summary>
    private const int MaxBystanders = 2;

    /// <summary>Checks all peers, or only the local one.</summary>
    public async Task<Api.PublicAccess> CheckPeersAsync(bool isLocal, CancellationToken cancellationToken)
    {
        IEnumerable<PeerId> members = isLocal ? [] : await consensus.PeersAsync(cancellationToken);
        var reports = await ReadAsync(members.Prepend(calls.LocalPeer), cancellationToken);
        return PublicVerdictRule.JudgePeers([.. reports.Select(report => Describe(report.Peer, HolderRule.Check(report)))], isLocal);
    }

    /// <summary>Checks the holders of a pin, or of the shards of a sharded file.</summary>
    public async Task<Api.PublicAccess> CheckPinAsync(Cid cid, bool forcesSearch, CancellationToken cancellationToken)
    {
        if (!consensus.State.Contains(cid))
        {
            var text = $"{cid} is not part of the pinset. For a file in a pinned folder, check the folder";
            throw new ClusterException(ClusterErrorKind.NotFound, ErrorCause.NotPinned, text);
        }

        var stored = await dags.GetStoredCidsAsync(consensus.State, cid, cancellationToken);
        var counted = await census.CountAsync(stored, cancellationToken);
        IReadOnlyList<PeerCopy>[] parts = [.. stored.Select(part => counted.GetValueOrDefault(part)?.Copies ?? [])];
        var copies = parts.SelectMany(static part => part).ToLookup(static copy => copy.Peer, static copy => copy.State);
        var bystanders = (await consensus.PeersAsync(cancellationToken)).Where(peer => consensus.IsTrusted(peer) && calls.IsConnected(peer))
            .Prepend(calls.LocalPeer).Distinct().Where(peer => !copies.Contains(peer)).Take(MaxBystanders);

        // The count has already waited for a peer that is offline.
        var offline = copies.Where(peer => peer.Contains(CopyState.Absent) && peer.Key != calls.LocalPeer && !calls.IsConnected(peer.Key))
            .Select(static peer => peer.Key).ToList();
        PeerExposure[] reports =
        [
            .. await ReadAsync(bystanders.Concat(copies.Select(static peer => peer.Key).Except(offline)), cancellationToken),
            .. offline.Select(static peer => new PeerExposure(peer, null) { Failure = PeerFailure.Unreachable, Error = "it is offline" }),
        ];
        var holders = Array.FindAll(reports, report => copies.Contains(report.Peer));
        var search = await SearchAsync(cid, reports, holders, forcesSearch, cancellationToken);

        // Only one shard has the root block, so it is enough that the search finds any holder of a sharded file.
        var isSharded = stored is not [var only] || only != cid;
        var findings = holders.ToDictionary(static holder => holder.Peer, holder => HolderRule.Check(
            holder,
            HolderRule.CheckCopies([.. copies[holder.Peer]]),
            SearchRule.Check(search, isSharded ? holders : [holder])));
        return PublicVerdictRule.JudgePin(
            [.. findings.Select(holder => Describe(holder.Key, holder.Value))],
            parts.Select(part => part.Select(copy => HolderRule.JudgeCopy(findings[copy.Peer], copy.State))));
    }

    private async Task<SearchResults> SearchAsync(
        Cid cid, PeerExposure[] reports, PeerExposure[] holders, bool isForced, CancellationToken cancellationToken)
    {
        var request = new V1.ReadExposureRequest { SearchCid = cid.ToByteString(), ForceSearch = isForced };
        var (searchers, isHeldBack) = SearchRule.ChooseSearchers(reports, holders, isForced);
        var results = await Task.WhenAll(searchers.Select(async searcher =>
        {
            var result = await calls.CallAsync(searcher.Peer, ExposureHandler.Method, request, cancellationToken);
            return new PeerSearch(searcher.Exposure!.IpfsId, result.Value?.Search, result.Error?.Message ?? result.Value!.Error);
        }));
        return new(results, isHeldBack);
    }

    private async Task<PeerExposure[]> ReadAsync(IEnumerable<PeerId> peers, CancellationToken cancellationToken) => Array.ConvertAll(
        await calls.CallAllAsync(peers.Distinct(), ExposureHandler.Method, new(), cancellationToken),
        static call => new PeerExposure(call.Peer, call.Result.Value?.Exposure)
        {
            Failure = call.Result.Error?.Kind,
            Error = call.Result.Error?.Message ?? call.Result.Value!.Error,
        });

    private Api.PublicHolder Describe(PeerId peer, IReadOnlyList<Api.PublicFinding> findings) => new()
    {
        Peer = new() { Id = peer.ToString(), Name = metrics.PingOf(peer).PeerName },
        Verdict = HolderRule.Judge(findings),
        Findings = { findings },
    };
}
