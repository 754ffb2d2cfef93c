using Cluster.Consensus.Census;
using Cluster.Contracts;
using Cluster.Model.PinningService;
using Ipld;
using Libp2p;

namespace Cluster.Consensus.Users;

/// <summary>
/// Has the holders pause and resume fetches. A pause ends by itself unless each pass of the audit renews it, so a peer that dies or is cut
/// off stops no fetch for long. The orders travel with a census, which also reaches followers. Not thread-safe.
/// </summary>
internal sealed class FetchPauser(ICopyCensus census, ILogger logger)
{
    private readonly HashSet<Cid> _paused = [];
    private readonly HashSet<Cid> _renewed = [];

    public void BeginPass() => _renewed.Clear();

    /// <summary>Pauses the fetches of at most 256 requests. It does not wait for the peers that are known not to respond.</summary>
    public async Task PauseAsync(List<PinningRequest> requests, IReadOnlyCollection<PeerId> silent, CancellationToken cancellationToken)
    {
        foreach (var request in requests.Where(request => _paused.Add(request.Cid)))
            UsersLog.FetchPaused(logger, request.Owner, request.Cid);
        Cid[] cids = [.. requests.Select(static request => request.Cid).Where(_renewed.Add)];
        if (cids.Length > 0)
            await census.TakeAsync(new() { Cids = cids, Pause = cids, Silent = silent }, null, cancellationToken);
    }

    /// <summary>Resumes the fetches that this pass has not paused again.</summary>
    /// <param name="query">Says which peers to skip.</param>
    /// <param name="cancellationToken">Cancels the calls.</param>
    public async Task EndPassAsync(CensusQuery query, CancellationToken cancellationToken)
    {
        foreach (var cids in _paused.Except(_renewed).ToList().Chunk(CopyLimits.MaxCids))
        {
            await census.TakeAsync(query with { Cids = cids, Resume = cids }, null, cancellationToken);
            _paused.ExceptWith(cids);
        }
    }
}
