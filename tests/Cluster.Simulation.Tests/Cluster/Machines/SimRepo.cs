namespace Cluster.Simulation.Tests.Clusters;

/// <summary>The disk of an IPFS daemon. As in Kubo, a block that is present is never replaced, even if it is rotten.</summary>
internal sealed class SimRepo
{
    private readonly Dictionary<SimBlock, bool> _isWhole = [];

    public HashSet<Content> Pins { get; } = [];

    /// <summary>The pins that an upload has made and that the tracker has not taken over.</summary>
    public HashSet<Content> Uploads { get; } = [];

    /// <summary>Whether the last hashing of a content found it whole. Content that was never hashed here is missing.</summary>
    public Dictionary<Content, bool> LastChecks { get; } = [];

    public long Bytes => (long)_isWhole.Count * Content.BlockBytes;

    public bool Has(SimBlock block) => _isWhole.ContainsKey(block);

    public bool HasWhole(SimBlock block) => _isWhole.GetValueOrDefault(block);

    /// <summary>Returns whether a content could be read here after a garbage collection.</summary>
    public bool Keeps(Content content) => Pins.Contains(content) && content.Blocks.All(HasWhole);

    public void Put(SimBlock block) => _isWhole.TryAdd(block, true);

    public void Replace(SimBlock block) => _isWhole[block] = true;

    public void Rot(SimBlock block) => _isWhole[block] = false;

    public void CollectGarbage()
    {
        foreach (var block in _isWhole.Keys.Except(Pins.SelectMany(content => content.Blocks)).ToList())
            _isWhole.Remove(block);
    }
}
