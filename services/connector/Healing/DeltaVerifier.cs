using System.Buffers;
using Cluster.Contracts;
using Cluster.Contracts.V1;
using Ipld;
using KuboRpc;

namespace Cluster.Connector.Healing;

/// <summary>
/// Hashes the blocks of a root that are neither in a sound base nor in sound pieces. It descends the root and the base level by level, and
/// only where they differ. A shared block that it does not find that way is just hashed again. For one use.
/// </summary>
internal sealed class DeltaVerifier(KuboClient kubo)
{
    /// <summary>The blocks of the base that are read on a level beyond the number of new ones. The rest was probably removed.</summary>
    private const int MaxExtraReads = 256;

    private readonly ArrayBufferWriter<byte> _buffer = new();
    private string _damage = string.Empty;

    /// <summary>Verifies a copy. The damage also covers blocks that only the IPFS daemon can judge, so a whole check must follow.</summary>
    public async Task<VerifyContentResponse> VerifyAsync(VerifyContentRequest request, CancellationToken cancellationToken)
    {
        var root = request.Cid.ToCid();
        var known = await ReadLinksAsync(request.SoundPieces.Select(static piece => piece.ToCid()), cancellationToken);
        HashSet<Cid> oldLevel = request.SoundBase.IsEmpty ? [] : [request.SoundBase.ToCid()];
        known.UnionWith(oldLevel);
        for (HashSet<Cid> level = [root]; level.Count > 0 && _damage.Length == 0;)
        {
            var added = level.Where(known.Add).ToList();
            oldLevel.ExceptWith(level);
            level = await ReadLinksAsync(added, cancellationToken);
            if (known.IsSupersetOf(level))
                break;
            oldLevel = await ReadLinksAsync(oldLevel.Take(added.Count + MaxExtraReads), cancellationToken);
            known.UnionWith(oldLevel);
        }

        return new() { Damage = _damage, Unpinned = await kubo.FindPinAsync(root, -1, cancellationToken) != KuboPinStatus.Recursive };
    }

    /// <summary>Hashes blocks and returns their links. It stops at the first bad block, and notes it.</summary>
    private async Task<HashSet<Cid>> ReadLinksAsync(IEnumerable<Cid> blocks, CancellationToken cancellationToken)
    {
        var found = new HashSet<Cid>();
        foreach (var cid in blocks)
        {
            if (!await kubo.TryReadLocalBlockAsync(cid, _buffer, cancellationToken) || BlockHash.Matches(cid, _buffer.WrittenSpan) != true
                || BlockLinks.Read(cid.Codec, _buffer.WrittenSpan) is not { } links)
            {
                _damage = $"block {cid} could not be verified";
                return [];
            }

            found.UnionWith(links);
        }

        return found;
    }
}
