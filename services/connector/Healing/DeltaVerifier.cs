using Cluster.Connector.Blocks;
using Cluster.Contracts;
using Cluster.Contracts.V1;
using Ipld;
using KuboRpc;

namespace Cluster.Connector.Healing;

/// <summary>
/// Hashes the blocks of a root that are neither in a sound base nor in sound pieces. It descends the root and the base level by level, and
/// only where they differ. A shared block that it does not find that way is just hashed again. For one use.
/// </summary>
/// <remarks>It cannot go by the marks of the table, because an earlier release or Kubo's own pin may have hashed the sources.</remarks>
internal sealed class DeltaVerifier(IKuboStore kubo, BlockIndex index)
{
    /// <summary>The blocks of the base that are opened on a level beyond the number of new ones. The rest was probably removed.</summary>
    private const int MaxExtraReads = 256;

    /// <summary>The blocks of one level that are kept in memory. Further ones are hashed at once, with what is below them.</summary>
    private const int MaxLevelBlocks = 100_000;

    private string _damage = string.Empty;

    /// <summary>Verifies a copy. The damage also covers blocks that cannot be decoded, so a whole check must follow.</summary>
    public async Task<VerifyContentResponse> VerifyAsync(VerifyContentRequest request, CancellationToken cancellationToken)
    {
        var root = request.Cid.ToCid();
        using var known = new SeenBlocks(index.Table);
        await AddLinksAsync(request.SoundPieces.Select(static piece => piece.ToCid()), known, cancellationToken);
        HashSet<Cid> oldLevel = request.SoundBase.IsEmpty ? [] : [request.SoundBase.ToCid()];
        foreach (var earlier in oldLevel)
            known.Add(earlier);
        for (List<Cid> level = known.Add(root) ? [root] : []; level.Count > 0 && _damage.Length == 0;)
        {
            oldLevel = await AddLinksAsync(oldLevel.Take(level.Count + MaxExtraReads), known, cancellationToken);
            List<Cid> next = [];
            await foreach (var (cid, facts) in index.ReadManyAsync(level, cancellationToken).TakeWhile(_ => _damage.Length == 0))
            {
                foreach (var link in GetLinks(cid, facts))
                {
                    if (!known.Add(link))
                        oldLevel.Remove(link);
                    else if (next.Count < MaxLevelBlocks)
                        next.Add(link);
                    else
                        await HashBelowAsync(link, known, cancellationToken);
                }
            }

            level = next;
        }

        return new() { Damage = _damage, Unpinned = await kubo.FindPinAsync(root, -1, cancellationToken) != KuboPinStatus.Recursive };
    }

    /// <summary>Makes the links of sound blocks known, and returns the first of them that may have links themselves.</summary>
    private async Task<HashSet<Cid>> AddLinksAsync(IEnumerable<Cid> sound, SeenBlocks known, CancellationToken cancellationToken)
    {
        var found = new HashSet<Cid>();
        foreach (var cid in sound)
        {
            foreach (var link in await GetLinksAsync(cid, hashes: false, cancellationToken))
            {
                known.Add(link);
                if (link.Codec != Multicodec.Raw && found.Count < MaxLevelBlocks)
                    found.Add(link);
            }
        }

        return found;
    }

    private async Task HashBelowAsync(Cid top, SeenBlocks known, CancellationToken cancellationToken)
    {
        var open = new Stack<Cid>([top]);
        while (open.TryPop(out var cid))
        {
            foreach (var link in (await GetLinksAsync(cid, hashes: true, cancellationToken)).Where(known.Add))
                open.Push(link);
        }
    }

    /// <summary>Returns the links of a block, from its bytes or else from the table. After the first bad block it returns none.</summary>
    private async ValueTask<IReadOnlyList<Cid>> GetLinksAsync(Cid cid, bool hashes, CancellationToken cancellationToken) =>
        _damage.Length > 0 ? []
        : GetLinks(cid, await (hashes ? index.ReadAsync(cid, cancellationToken) : index.GetAsync(cid, cancellationToken)));

    private IReadOnlyList<Cid> GetLinks(Cid cid, BlockFacts? facts)
    {
        if (facts is { IsDecoded: true })
            return facts.Links;
        _damage = $"block {cid} could not be verified";
        return [];
    }
}
