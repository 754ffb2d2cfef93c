using Ipld;
using KuboRpc;

namespace Cluster.Connector.Deletion;

/// <summary>
/// Tells from Kubo's log of requests what may have come to rely on a block since a first look at that log. A running <c>ipfs add</c>
/// trusts a block that it has seen, and Kubo leaves a pin out of its list while someone repeats it. Immutable.
/// </summary>
internal sealed class RequestWindow
{
    /// <summary>The requests that were running at the first look, and the latest one.</summary>
    private readonly Dictionary<long, string> _startTimes;

    private readonly long _latest;

    /// <param name="first">The log at the beginning. From then on, Kubo must keep the ended requests.</param>
    public RequestWindow(IReadOnlyList<KuboRequest> first)
    {
        _latest = first.Count > 0 ? first.Max(static request => request.Id) : -1;
        _startTimes = first.Where(request => request.IsActive || request.Id == _latest)
            .DistinctBy(static request => request.Id).ToDictionary(static request => request.Id, static request => request.StartTime);
    }

    /// <summary>Judges a later log.</summary>
    /// <returns>The reason why no file may be deleted, or else the CIDs on which the connector's own pins rely.</returns>
    public (string? Objection, IReadOnlyList<Cid> Roots) Judge(IReadOnlyList<KuboRequest> log)
    {
        var earlier = log.Where(request => _startTimes.GetValueOrDefault(request.Id) == request.StartTime).ToList();
        var later = log.Where(request => request.Id > _latest).ToList();
        var hasGap = later.Count > 0 && later.Max(static request => request.Id) != _latest + later.Count;
        if (_latest < 0 || earlier.Count != _startTimes.Count || hasGap)
            return ("Kubo has restarted, or its log of requests has a gap", []);

        List<Cid> roots = [];
        foreach (var request in earlier.Concat(later).Where(static request => !IsHarmless(request)))
        {
            if (request is not { IsOwn: true, Command: "pin/add" or "pin/update" })
                return ($"another program has used Kubo's command {request.Command}", []);

            // Both arguments of an update count, because it trusts the blocks below its source without looking at them.
            foreach (var argument in request.Arguments)
            {
                if (!Cid.TryParse(argument, out var root, out _))
                    return ($"a pin names the path {argument}", []);
                roots.Add(root);
            }
        }

        return (null, roots);
    }

    /// <summary>
    /// These commands make no promise about a block. They may store one, but without a pin Kubo's own collection could delete it at once.
    /// A command that is unknown here counts as a write.
    /// </summary>
    private static bool IsHarmless(KuboRequest request) => request.Command.Split('/') switch
    {
        ["bitswap" or "bootstrap" or "cid" or "commands" or "config" or "diag" or "id" or "log" or "p2p" or "ping", ..] => true,
        ["provide" or "pubsub" or "refs" or "routing" or "stats" or "swarm" or "version", ..] => true,
        ["cat" or "get" or "ls" or "resolve"] or ["name", "resolve" or "inspect" or "get"] or ["key", "list" or "ls"] => true,
        ["block", "get" or "stat"] or ["dag", "get" or "export" or "resolve" or "stat"] or ["files", "ls" or "read" or "stat"] => true,
        ["pin", "ls" or "rm" or "verify"] or ["repo", "ls" or "stat" or "version"] => true,

        // Another program may ask for a pin with the first, and may have left a write unfinished until the second.
        ["block", "put"] or ["files", "flush"] => request.IsOwn,
        _ => false,
    };
}
