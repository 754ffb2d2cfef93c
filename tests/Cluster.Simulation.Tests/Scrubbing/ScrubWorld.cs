using Ipld;

namespace Cluster.Simulation.Tests.Scrubbing;

/// <summary>Three peers with the same pins, which share blocks, and a fault about every other minute.</summary>
internal sealed class ScrubWorld(int seed, BrokenScrubRule broken, HashSet<string> events)
{
    public static readonly TimeSpan ScrubInterval = TimeSpan.FromMinutes(8);

    public Random Random { get; } = new(seed);

    public BrokenScrubRule Broken => broken;

    public HashSet<string> Events => events;

    public DateTimeOffset Now { get; private set; } = new(2026, 1, 1, 0, 0, 0, TimeSpan.Zero);

    /// <summary>The good blocks. The only byte of each is its position here.</summary>
    public List<(Cid Cid, Cid[] Links)> Blocks { get; } = [];

    public List<Cid> Roots { get; } = [];

    public List<ScrubPeer> Peers { get; } = [];

    public bool HasFaults { get; private set; } = true;

    public bool Happens(int oneIn) => HasFaults && Random.Next(oneIn) == 0;

    public T Pick<T>(IReadOnlyList<T> items) => items[Random.Next(items.Count)];

    public byte[] GetBytes(Cid cid) => [(byte)Blocks.FindIndex(block => block.Cid == cid)];

    public IEnumerable<Cid> GetDag(Cid root) => Blocks[GetBytes(root)[0]].Links.SelectMany(GetDag).Prepend(root);

    public void Require(bool condition, string message)
    {
        if (!condition)
            throw new ViolationException($"seed {seed}: {message}");
    }

    public async Task RunAsync()
    {
        Roots.AddRange(AddLevel(3, AddLevel(3, AddLevel(5, []))));
        for (var i = 0; i < 3; i++)
            Peers.Add(new ScrubPeer(this));
        for (var minute = 0; minute < 30; minute++)
        {
            if (Happens(2))
                Pick(Peers).InjectFault();
            await PassAsync(TimeSpan.FromMinutes(1));
        }

        HasFaults = false;
        var isHealable = Roots.SelectMany(GetDag).All(block => Peers.Any(peer => peer.Ipfs.IsGood(block)));
        for (var round = 0; round < 3; round++)
            await PassAsync(TimeSpan.FromHours(6));
        Require(!isHealable || Peers.All(peer => peer.IsWhole), "a copy stays damaged or suspended although every block has a source");
        events.Add(isHealable ? "all healed" : "block lost");
    }

    private List<Cid> AddLevel(int count, List<Cid> below)
    {
        var level = new List<Cid>();
        for (var i = 0; i < count; i++)
        {
            level.Add(CidPrefix.V1.Sum(below.Count == 0 ? Multicodec.Raw : Multicodec.DagPb, [(byte)Blocks.Count]));
            Blocks.Add((level[i], below.Count == 0 ? [] : [Pick(below), Pick(below)]));
        }

        return level;
    }

    private async Task PassAsync(TimeSpan time)
    {
        Now += time;
        foreach (var peer in Peers)
            await peer.WorkAsync();
    }
}
