using Ipld;
using Libp2p;

namespace Cluster.Consensus.Tests.Placement;

/// <summary>A holder of copies in a <see cref="RepairWorld"/>.</summary>
internal sealed class RepairMachine(int number, string region, bool isLegacy)
{
    public PeerId Id { get; } = TestPeer.Id(number);

    public string Region => region;

    /// <summary>Whether it releases at once, as v1.1.6 does.</summary>
    public bool IsLegacy => isLegacy;

    public bool IsDead { get; set; }

    public bool IsIpfsDown { get; set; }

    /// <summary>Whether its disk is full while its metrics show room.</summary>
    public bool IsFull { get; set; }

    public bool IsUp => !IsDead && !IsIpfsDown;

    public Dictionary<Cid, CopyState> Copies { get; } = [];

    public bool Has(Cid cid) => IsUp && Copies.GetValueOrDefault(cid) == CopyState.Good;
}
