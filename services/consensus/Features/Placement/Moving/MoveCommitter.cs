using Cluster.Consensus.Pinning;

namespace Cluster.Consensus.Placement;

/// <summary>Starts planned moves, and reserves their space at the receivers. Thread-safe.</summary>
public sealed class MoveCommitter(IPinAllocator allocator, Reallocator reallocator, ILogger logger)
{
    /// <summary>Commits the first writes of moves; returns those that took effect.</summary>
    public async Task<List<Move>> StartAsync(List<Move> moves, CancellationToken cancellationToken)
    {
        var written = await reallocator.CommitAsync(moves.ConvertAll(static move => move.Write), cancellationToken);
        var started = moves.IntersectBy(written.Select(static write => write.Stored.Cid), static move => move.Cid).ToList();
        foreach (var move in started)
        {
            allocator.Reserve(move.Receivers, move.Size);
            foreach (var peer in move.Replaced)
                ClusterLog.Repinned(logger, move.Cid, peer);
        }

        return started;
    }
}
