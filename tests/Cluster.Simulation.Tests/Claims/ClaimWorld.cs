using Ipld;
using Libp2p;

namespace Cluster.Simulation.Tests.Claims;

/// <summary>Three peers and the true time. Opening databases is slow, so many histories run in one world, each with its own CIDs.</summary>
internal sealed class ClaimWorld : TimeProvider, IAsyncDisposable
{
    /// <summary>Every write of the CRDT is synced, which costs nothing in this folder.</summary>
    private const string MemoryFolder = "/dev/shm";

    private readonly string _folder =
        Path.Combine(Directory.Exists(MemoryFolder) ? MemoryFolder : Path.GetTempPath(), "claims-" + Path.GetRandomFileName());

    public ClaimWorld(bool isRaft, bool limitsHistory, BrokenClaimRule broken)
    {
        (IsRaft, LimitsHistory, Broken) = (isRaft, limitsHistory, broken);
        Directory.CreateDirectory(_folder);
        PeerId[] members = [.. Enumerable.Range(1, 3).Select(n => PeerId.FromBytes([0, 36, 8, 1, 0x12, 32, .. new byte[31], (byte)n]))];
        Peers = [.. Enumerable.Range(0, members.Length).Select(n => new ClaimPeer(this, members, n, Path.Combine(_folder, $"{n}")))];
    }

    public bool IsRaft { get; }

    public bool LimitsHistory { get; }

    public BrokenClaimRule Broken { get; }

    public List<ClaimPeer> Peers { get; }

    public DateTimeOffset Now { get; set; } = DateTimeOffset.FromUnixTimeSeconds(1_800_000_000);

    /// <summary>The peer that is cut off from the others.</summary>
    public ClaimPeer? Isolated { get; set; }

    /// <summary>The content that nobody can fetch.</summary>
    public Cid Unavailable { get; set; }

    public override DateTimeOffset GetUtcNow() => Now;

    /// <summary>Returns the peers that a peer reaches, itself included.</summary>
    public List<ClaimPeer> GetReachable(PeerId from) =>
        Peers.FindAll(peer => peer.LocalPeer == from || (peer != Isolated && from != Isolated?.LocalPeer));

    public async ValueTask DisposeAsync()
    {
        foreach (var peer in Peers)
            await peer.Replica.DisposeAsync();
        Directory.Delete(_folder, recursive: true);
    }
}
