using System.Runtime.CompilerServices;
using Cluster.Connector.Blocks;
using Cluster.Connector.Healing;
using Ipld;
using KuboRpc;
using Microsoft.Extensions.Logging.Abstractions;

namespace Cluster.Simulation.Tests.Scrubbing;

/// <summary>Kubo and the journal. At each change garbage may be collected, the disk may be full, or the connector may crash.</summary>
internal sealed class SimRepository(ScrubWorld world) : IBlockRepository, IHealingJournal, IBlockHasher
{
    /// <summary>First byte of a node that cannot be decoded.</summary>
    public const byte Garbled = 255;

    private readonly List<(Guid Id, Cid Cid)> _protected = [];
    private HashSet<Cid> _safe = [];

    public Dictionary<Cid, byte[]> Stored { get; } = [];

    public HashSet<Cid> Pinned { get; } = [];

    /// <summary>The blocks for which the running healing has received good bytes.</summary>
    public HashSet<Cid> Supplied { get; } = [];

    public IReadOnlyList<SuspendedPin> Pins { get; set; } = [];

    public bool MayUnpin { get; } = !world.Happens(6);

    /// <summary>Whether this is the peer's own Kubo, whose files can be replaced.</summary>
    public bool IsOwn { get; } = world.Happens(4);

    /// <summary>Its table keeps nothing, as on a full disk.</summary>
    public BlockIndex Blocks => field ??= new(this, new(null, TimeProvider.System, NullLogger.Instance));

    public bool IsTidy => Pins.Count == 0 && _protected.Count == 0;

    public bool IsGood(Cid cid) => Stored.GetValueOrDefault(cid) is [not Garbled];

    public void BeginHealing()
    {
        Supplied.Clear();

        // Not all that is kept: the alias of an emptied node also keeps blocks that its pin has already lost.
        _safe = [.. Pinned.Concat(Pins.Select(pin => pin.Cid)).SelectMany(Walk).Intersect(GetKept()).Where(IsGood)];
    }

    public void Add(SuspendedPin pin) => Pins = world.Happens(20) ? throw new IOException("no space left") : [.. Pins, pin];

    public void Remove(SuspendedPin pin) => Pins = [.. Pins.Where(other => other != pin)];

    public Task<byte[]?> ReadAsync(Cid cid, CancellationToken cancellationToken) => Task.FromResult(Stored.GetValueOrDefault(cid));

    public Task<HashedBlock> HashBlockAsync(Cid cid, CancellationToken cancellationToken) => Task.FromResult<HashedBlock>(
        BlockDamage.FromBytes(cid, Stored.GetValueOrDefault(cid)) is { } damage
            ? new(damage.IsMissing ? LocalBlockState.Missing : LocalBlockState.Corrupt)
            : new(LocalBlockState.Read, Stored[cid].Length, [.. GetLinks(cid).Distinct()]));

    public Task<bool> TryFetchAsync(Cid cid, CancellationToken cancellationToken) =>
        Task.FromResult(!world.Happens(3) && world.Peers.Any(peer => peer.Ipfs.IsGood(cid)) && Stored.TryAdd(cid, world.GetBytes(cid)));

    public Task PutAsync(KuboBlock block, CancellationToken cancellationToken) =>
        ChangeAsync(() => Stored.TryAdd(block.Cid, block.Data.ToArray()));

    public async Task<bool> OverwriteAsync(KuboBlock block, CancellationToken cancellationToken)
    {
        await (IsOwn ? ChangeAsync(() => Stored[block.Cid] = block.Data.ToArray()) : PutAsync(block, cancellationToken));
        if (IsOwn)
            world.Events.Add("file replaced");
        return IsOwn;
    }

    public async Task<IReadOnlyList<(Cid Block, Cid? Pin)>> RemoveAsync(
        IReadOnlyList<KuboBlock> blocks, CancellationToken cancellationToken)
    {
        var kept = new List<(Cid, Cid?)>();
        foreach (var block in blocks.Select(each => each.Cid))
        {
            if (!CanWalk(Pinned))
                kept.Add((block, null));
            else if (Pinned.FirstOrDefault(root => Walk(root).Contains(block)) is { IsDefined: true } holder)
                kept.Add((block, holder));
            else
                await DeleteAsync(block, "block removed");
        }

        return kept;
    }

    public async IAsyncEnumerable<Cid> VerifyAllAsync(bool remove, [EnumeratorCancellation] CancellationToken cancellationToken)
    {
        if (!remove && world.Broken == BrokenScrubRule.NoPlainVerifyFirst)
            yield break;
        foreach (var block in Stored.Keys.Where(block => !IsGood(block)).ToList())
        {
            if (remove)
                await DeleteAsync(block, "block dropped");
            yield return block;
        }
    }

    public Task<SuspendedPin?> FindPinAsync(Cid cid, CancellationToken cancellationToken) =>
        Task.FromResult(Pinned.Contains(cid) ? new SuspendedPin(cid, false, "") : null);

    public Task ProtectAsync(SuspendedPin pin, IReadOnlyList<KuboBlock> aliases, CancellationToken cancellationToken) => ChangeAsync(() =>
    {
        if (world.Broken != BrokenScrubRule.NoProtection)
            _protected.Add((pin.Id, pin.Cid));
        foreach (var alias in world.Broken == BrokenScrubRule.NoAliases ? [] : aliases)
        {
            Stored[alias.Cid] = alias.Data.ToArray();
            _protected.Add((pin.Id, alias.Cid));
        }
    });

    public Task UnprotectAsync(SuspendedPin pin, CancellationToken cancellationToken) =>
        ChangeAsync(() => _protected.RemoveAll(entry => entry.Id == pin.Id));

    public Task UnpinAsync(SuspendedPin pin, CancellationToken cancellationToken) => ChangeAsync(() =>
    {
        world.Require(!IsOwn, "invariant 4: healing has removed a pin of the peer's own Kubo");
        Pinned.Remove(pin.Cid);
    });

    public Task PinAsync(SuspendedPin pin, CancellationToken cancellationToken) => ChangeAsync(() =>
    {
        if (!Pinned.Contains(pin.Cid) && !(CanWalk([pin.Cid]) && Walk(pin.Cid).All(Stored.ContainsKey)))
            throw new InvalidKuboResponseException("the DAG cannot be walked");
        Pinned.Add(pin.Cid);
    });

    private Task DeleteAsync(Cid block, string kind) => ChangeAsync(() =>
    {
        world.Require(Supplied.Contains(block), "invariant 4: a block was deleted without a good source");
        world.Events.Add(kind);
        Stored.Remove(block);
    });

    private Task ChangeAsync(Action change)
    {
        if (world.Happens(30))
            throw new KuboUnreachableException("crash");
        if (world.Happens(60))
            throw new InvalidKuboResponseException("no space left on device");
        change();

        // A garbage collection ends without effect if it cannot walk the pins.
        if (!CanWalk(Pinned))
            return Task.CompletedTask;
        var kept = GetKept();
        world.Require(_safe.IsSubsetOf(kept), "invariant 4: a good block is not protected from garbage collection");
        foreach (var garbage in world.Happens(4) ? Stored.Keys.Except(kept).ToList() : [])
        {
            world.Events.Add("garbage collected");
            Stored.Remove(garbage);
        }

        return Task.CompletedTask;
    }

    private HashSet<Cid> GetKept() => [.. Pinned.Concat(_protected.Select(entry => entry.Cid)).SelectMany(Walk)];

    private bool CanWalk(IEnumerable<Cid> roots) =>
        roots.SelectMany(Walk).All(cid => cid.Codec == Multicodec.Raw || Stored.GetValueOrDefault(cid) is not (null or [Garbled, ..]));

    private IEnumerable<Cid> Walk(Cid root) => GetLinks(root).SelectMany(Walk).Prepend(root);

    private Cid[] GetLinks(Cid cid) => Stored.GetValueOrDefault(cid) is [not Garbled and var number, ..] ? world.Blocks[number].Links : [];
}
