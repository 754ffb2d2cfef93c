using Cluster.Connector.Blocks;
using Cluster.Contracts.V1;
using Cluster.Hosting;
using Ipld;
using KuboRpc;

namespace Cluster.Connector.Reading;

/// <summary>
/// Finds out whether a DAG has a block that breaks the <see cref="ExportRule"/>. It takes the links from the table and reads only the
/// nodes without a row. A large DAG takes longer than a reader would wait, so its walk goes on in the background. Thread-safe.
/// </summary>
public sealed class ExportInspector(BlockIndex index, TimeProvider timeProvider, ILogger logger, CancellationToken stopping)
{
    private const int MaxWalks = 32;
    private const int MaxVerdicts = 20_000;

    /// <summary>Counts from the start of a walk. After a second of silence, the reader would ask the next holder.</summary>
    private static readonly TimeSpan MaxWait = TimeSpan.FromMilliseconds(700);

    private readonly Lock _lock = new();
    private readonly Dictionary<Cid, (Task<ExportSafety> Result, long StartedAt)> _walks = [];
    private readonly ExpiringCache<Cid, ExportSafety> _verdicts = new(TimeSpan.MaxValue, timeProvider, MaxVerdicts);

    /// <summary>The verdicts that hold only while a node is missing, because its healing may reveal further blocks.</summary>
    private readonly ExpiringCache<Cid, ExportSafety> _provisional = new(TimeSpan.FromSeconds(5), timeProvider);

    /// <summary>Returns the verdict on a root, or <see cref="ExportSafety.Unknown"/> if there is none yet.</summary>
    public async Task<ExportSafety> InspectAsync(Cid root, CancellationToken cancellationToken)
    {
        (Task<ExportSafety> Result, long StartedAt) walk;
        lock (_lock)
        {
            if (_verdicts.TryGet(root, out var known) || _provisional.TryGet(root, out known))
                return known;
            if (!_walks.TryGetValue(root, out walk))
            {
                if (_walks.Count == MaxWalks)
                    return ExportSafety.Unknown;
                walk = (Task.Run(() => RunAsync(root), CancellationToken.None), timeProvider.GetTimestamp());
                _walks[root] = walk;
            }
        }

        var wait = MaxWait - timeProvider.GetElapsedTime(walk.StartedAt);
        if (wait > TimeSpan.Zero)
            await Task.WhenAny(walk.Result, Task.Delay(wait, timeProvider, cancellationToken));
        return walk.Result.IsCompleted ? await walk.Result : ExportSafety.Unknown;
    }

    private async Task<ExportSafety> RunAsync(Cid root)
    {
        try
        {
            var (verdict, hasGaps) = await WalkAsync(root);
            (hasGaps ? _provisional : _verdicts).Set(root, verdict, timeProvider.GetTimestamp());
            return verdict;
        }
        catch (KuboException error)
        {
            ReadingLog.NotInspected(logger, root, error.Message);
            return ExportSafety.Unknown;
        }
        finally
        {
            lock (_lock)
                _walks.Remove(root);
        }
    }

    private async Task<(ExportSafety Verdict, bool HasGaps)> WalkAsync(Cid root)
    {
        using var seen = new SeenBlocks(index.Table);
        var isSafe = true;
        var hasGaps = false;
        await DagWalk.RunAsync(root, OpenAsync, stopping).AllAsync(_ => isSafe, stopping);
        return isSafe ? (ExportSafety.Safe, hasGaps) : (ExportSafety.Unsafe, false);

        async ValueTask<WalkedBlock> OpenAsync(Cid cid)
        {
            isSafe &= ExportRule.Allows(cid);
            if (!isSafe || cid.Codec == Multicodec.Raw || !seen.Add(cid))
                return new(cid, []);
            var facts = await index.GetAsync(cid, stopping);
            hasGaps |= facts is null;

            // Kubo may find links in a node that we cannot decode.
            isSafe &= facts is not { IsDecoded: false };
            return new(cid, facts?.Links ?? []);
        }
    }
}
