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

    private string _damage = string.Empty;

    /// <summary>Verifies a copy. The damage also covers blocks that cannot be decoded, so a whole check must follow.</summary>
    public async Task<VerifyContentResponse> VerifyAsync(VerifyContentRequest request, CancellationToken cancellationToken)
    {
        var root = request.Cid.ToCid();
        using var known = new SeenBlocks(index.Table);
        foreach (var piece in request.SoundPieces.TakeWhile(_ => _damage.Length == 0))
            AddAll(await GetLinksAsync([piece.ToCid()], hashes: false, cancellationToken));
        HashSet<Cid> oldLevel = request.SoundBase.IsEmpty ? [] : [request.SoundBase.ToCid()];
        AddAll(oldLevel);
        for (HashSet<Cid> level = [root]; level.Count > 0 && _damage.Length == 0;)
        {
            var added = level.Where(known.Add).ToList();
            oldLevel.ExceptWith(level);
            level = await GetLinksAsync(added, hashes: true, cancellationToken);
            if (level.All(known.Contains))
                break;
            oldLevel = await GetLinksAsync(oldLevel.Take(added.Count + MaxExtraReads), hashes: false, cancellationToken);
            AddAll(oldLevel);
        }

        return new() { Damage = _damage, Unpinned = await kubo.FindPinAsync(root, -1, cancellationToken) != KuboPinStatus.Recursive };

        void AddAll(HashSet<Cid> blocks)
        {
            foreach (var block in blocks)
                known.Add(block);
        }
    }

    /// <summary>Returns the links of blocks, from their bytes or else from the table. It notes the first bad block and stops.</summary>
    private async Task<HashSet<Cid>> GetLinksAsync(IEnumerable<Cid> blocks, bool hashes, CancellationToken cancellationToken)
    {
        var found = new HashSet<Cid>();
        foreach (var cid in blocks.Where(cid => hashes || cid.Codec != Multicodec.Raw))
        {
            if (await (hashes ? index.ReadAsync(cid, cancellationToken) : index.GetAsync(cid, cancellationToken))
                is not { IsDecoded: true } facts)
            {
                _damage = $"block {cid} could not be verified";
                return [];
            }

            found.UnionWith(facts.Links);
        }

        return found;
    }
}
