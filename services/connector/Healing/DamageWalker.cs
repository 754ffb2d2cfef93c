using Cluster.Connector.Blocks;
using Ipld;

namespace Cluster.Connector.Healing;

/// <summary>Finds the damaged blocks of a DAG by hashing it. Not thread-safe.</summary>
public sealed class DamageWalker(HashCheck check, Cid root, bool direct) : IDamageWalker
{
    private readonly Queue<Cid> _roots = new([root]);
    private IAsyncEnumerator<BlockDamage>? _walk;

    /// <summary>Creates a walker that reads every block.</summary>
    public DamageWalker(IBlockRepository repository, Cid root, bool direct)
        : this(new HashCheck(repository.Blocks), root, direct)
    {
    }

    /// <inheritdoc/>
    public async Task<BlockDamage?> FindNextAsync(CancellationToken cancellationToken)
    {
        while (_walk is null || !await _walk.MoveNextAsync())
        {
            if (!_roots.TryDequeue(out var next))
                return null;
            _walk = check.FindAllAsync(next, direct, cancellationToken).GetAsyncEnumerator(cancellationToken);
        }

        return _walk.Current;
    }

    /// <inheritdoc/>
    public async Task<BlockDamage?> VisitAsync(Cid cid, CancellationToken cancellationToken)
    {
        var damage = await check.RereadAsync(cid, cancellationToken);
        if (damage is null && !direct && cid.Codec != Multicodec.Raw)
            _roots.Enqueue(cid);
        return damage;
    }
}
