using Cluster.Consensus.PeerCalls;
using Libp2p;
using V1 = Cluster.Contracts.V1;

namespace Cluster.Consensus.Copies;

/// <summary>Decides from the responses of the publishers whether a volunteer may give copies up. Does no I/O.</summary>
public static class PublisherRule
{
    /// <summary>Returns the verdict for each copy of a request. One confirmation is enough.</summary>
    /// <param name="count">The number of copies.</param>
    /// <param name="results">The results of asking the trusted peers that are alive and not leaving.</param>
    public static IEnumerable<V1.Confirmation> Judge(
        int count, IReadOnlyList<(PeerId Peer, PeerResult<V1.ConfirmDisplacedResponse> Result)> results)
    {
        // The ping of an older peer says nothing about a copy, so it counts only if there is no peer that could know better.
        var current = results.Where(static each => each.Result.Error?.Kind != PeerFailure.Unsupported).ToList();
        return Enumerable.Range(0, count).Select(FindObstacle)
            .Select(static obstacle => new V1.Confirmation { Confirmed = obstacle is null, Reason = obstacle ?? string.Empty });

        string? FindObstacle(int index)
        {
            var obstacle = results.Count == 0 ? "no trusted peer is alive, or all are leaving" : null;
            foreach (var (peer, result) in current)
            {
                var answer = result.Value?.Confirmations.Count == count ? result.Value.Confirmations[index] : null;
                if (answer is { Confirmed: true })
                    return null;
                obstacle = $"{peer}: {answer?.Reason ?? result.Error?.Message ?? "its response is incomplete"}";
            }

            return obstacle;
        }
    }
}
