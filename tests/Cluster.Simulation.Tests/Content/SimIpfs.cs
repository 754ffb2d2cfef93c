using Ipld;

namespace Cluster.Simulation.Tests.Content;

/// <summary>Kubo with flatfs: pins are synced and blocks are not, and only a verification notices a corrupt block.</summary>
internal sealed class SimIpfs(ContentWorld world)
{
    private static readonly TimeSpan SyncDelay = TimeSpan.FromSeconds(30);

    private readonly Dictionary<int, (DateTimeOffset WrittenAt, bool IsGood)> _blocks = [];

    public HashSet<Cid> Pins { get; } = [];

    public bool IsFull { get; set; }

    public DateTimeOffset UpSince { get; private set; }

    public bool HasGood(int block) => _blocks.GetValueOrDefault(block).IsGood;

    public bool HasCopy(Cid cid) => Pins.Contains(cid) && world.Files[cid].All(HasGood);

    /// <summary>Stores a block. An existing one stays, even if it is corrupt.</summary>
    public bool TryPut(int block) => _blocks.ContainsKey(block) || (!IsFull && _blocks.TryAdd(block, (world.Now, true)));

    /// <summary>Fetches the missing blocks, and pins if all are there.</summary>
    public bool TryPin(Cid cid, IEnumerable<SimIpfs> sources)
    {
        if (!world.Files[cid].All(block => _blocks.ContainsKey(block) || (sources.Any(other => other.HasGood(block)) && TryPut(block))))
            return false;
        Pins.Add(cid);
        return true;
    }

    public void CollectGarbage()
    {
        foreach (var block in _blocks.Keys.Except(Pins.SelectMany(cid => world.Files[cid])).ToList())
        {
            _blocks.Remove(block);
            world.Count("blocks collected");
        }
    }

    public void CutPower()
    {
        UpSince = world.Now;
        foreach (var block in _blocks.Where(block => world.Now - block.Value.WrittenAt < SyncDelay).ToList())
            Corrupt(block.Key, "unsynced blocks lost");
    }

    public void Corrupt(int block, string cause)
    {
        if (!HasGood(block))
            return;
        _blocks[block] = (default, false);
        world.DamagedBlocks.Add(block);
        world.Count(cause);
    }
}
