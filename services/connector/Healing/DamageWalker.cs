using Cluster.Contracts;
using Ipld;
using KuboRpc;

namespace Cluster.Connector.Healing;

/// <summary>A missing or corrupt block.</summary>
public readonly record struct BlockDamage(Cid Block, bool IsMissing)
{
    /// <summary>Returns the damage of a block with the given stored bytes; null if none can be seen.</summary>
    public static BlockDamage? FromBytes(Cid block, byte[]? data) =>
        data is null || BlockHash.Matches(block, data) == false ? new BlockDamage(block, data is null) : null;

    /// <inheritdoc/>
    public override string ToString() => $"block {Block} {(IsMissing ? "is missing or unreadable" : "does not match its hash")}";
}

/// <summary>Hashes a DAG block by block. Slower than an export, but it continues after a damaged block. Not thread-safe.</summary>
public sealed class DamageWalker(IBlockRepository repository, Cid root, bool direct)
{
    // Beyond this, blocks that occur twice may be read twice.
    private const int MaxRemembered = 100_000;

    private readonly Stack<Cid> _queued = new([root]);
    private readonly HashSet<Cid> _seen = [];

    // These are never forgotten, because the entries of a log link to several earlier ones, and each link would start the walk again.
    private readonly HashSet<Cid> _followed = [];

    /// <summary>Returns the next damaged block, without following its links; null at the end.</summary>
    public async Task<BlockDamage?> FindNextAsync(CancellationToken cancellationToken)
    {
        while (_queued.TryPop(out var cid))
        {
            if (await VisitAsync(cid, cancellationToken) is { } damage)
                return damage;
        }

        return null;
    }

    /// <summary>Returns the damage of one block. If it has none, as after healing, the walk continues with its links.</summary>
    public async Task<BlockDamage?> VisitAsync(Cid cid, CancellationToken cancellationToken)
    {
        var data = await repository.ReadAsync(cid, cancellationToken);
        var damage = BlockDamage.FromBytes(cid, data);
        if (damage is not null || direct || cid.Codec == Multicodec.Raw)
            return damage;
        if (_seen.Count > MaxRemembered)
            _seen.Clear();
        var links = await repository.GetLinksAsync(new KuboBlock(cid, data), cancellationToken);
        if (links.Count == 0 || !_followed.Add(cid))
            return null;
        foreach (var link in links.Reverse().Where(_seen.Add))
            _queued.Push(link);
        return null;
    }
}
