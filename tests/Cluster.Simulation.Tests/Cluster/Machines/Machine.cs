using Cluster.Consensus.Replication;
using Cluster.Contracts;
using Cluster.Hosting.Stores;
using Cluster.Pinset;
using Cluster.Storage;
using Google.Protobuf;
using Libp2p;

namespace Cluster.Simulation.Tests.Clusters;

/// <summary>
/// A computer with a peer and an IPFS daemon. It holds what outlives the peer's processes: disks, clock and network link.
/// </summary>
internal sealed partial class Machine(SimCluster cluster, int number, Identity identity) : IDisposable
{
    private readonly List<SimRepo> _laterRepos = [];
    private Database? _database;
    private int _disks;

    public SimCluster Cluster => cluster;

    public Identity Identity { get; private set; } = identity;

    public PeerId Id { get; private set; } = identity.Id;

    /// <summary>The peer ID as gRPC messages carry it.</summary>
    public ByteString Peer { get; private set; } = identity.Id.ToByteString();

    /// <summary>The peer ID of the IPFS daemon, which belongs to its repository.</summary>
    public string IpfsId =>
        $"ipfs-{number}-{(cluster.BrokenFeature == BrokenFeature.DisksInheritHashes ? 0 : _laterRepos.IndexOf(Repo) + 1)}";

    public string Region => $"region-{number % cluster.Settings.Regions}";

    /// <summary>The running peer, or null.</summary>
    public PeerProcess? Process { get; private set; }

    /// <summary>The running time at which its peer was last killed.</summary>
    public TimeSpan KilledAt { get; private set; }

    /// <summary>The replica on the disk, which can be read while the peer is down too. Null if the disk is blank.</summary>
    public IConsensus? Replica { get; private set; }

    public SimRepo Repo { get; private set; } = new();

    public bool IsVolunteer => IsFollower && cluster.HasVolunteers;

    /// <summary>The bytes that it gives if it is a volunteer.</summary>
    public long Budget { get; set; } = 7L * Content.BlockBytes;

    public SimDiskSize Disk { get => IsVolunteer ? new(Budget, long.MaxValue) : field; set; } = SimDiskSize.Ample;

    public bool IsIpfsUp { get; private set; }

    /// <summary>Machines reach each other if they are on the same side of a partition.</summary>
    public int Side
    {
        get;
        set
        {
            field = value;
            cluster.Raft?.OnSidesChanged();
        }
    }

    /// <summary>Whether the peer announces and answers none of the calls that v1.1.6 lacks. It replicates as before.</summary>
    public bool LacksProtocols { get => field || IsOlder; set; }

    /// <summary>Whether it runs an <see cref="OlderPeer"/>.</summary>
    public bool IsOlder => number == cluster.Settings.Peers - 1 && cluster.Has(RunFeature.OlderPeer);

    public bool IsFollower => number >= cluster.Settings.Peers;

    /// <summary>Whether it gives up a copy without asking the new holders, as a follower usually does.</summary>
    public bool ReleasesAtOnce => IsOlder || (IsFollower && !cluster.Settings.Cluster.PinOnlyOnUntrustedPeers);

    /// <summary>Whether it keeps only root blocks, and calls its copies whole nevertheless.</summary>
    public bool IsLying { get; set; }

    /// <summary>Whether a fault has ever taken or damaged one of its blocks.</summary>
    public bool HasLostBlocks { get; set; }

    /// <summary>Whether the product starts its Kubo when it finds an empty mount point in place of the recorded repository.</summary>
    public bool StartsWithoutDisk => StoreRule.Judge(
        cluster.BrokenFeature == BrokenFeature.ForgetsItsStores ? null : new StoreEntry("ipfs", IpfsId),
        new StoreSighting(HasData: false, Id: null)) is StoreVerdict.New or StoreVerdict.Same;

    /// <summary>Whether it is a follower with records that all trusted peers have lost with their disks. No peer removes those.</summary>
    public bool HasOrphanedRecords =>
        IsFollower && cluster.Oracle.HasLostReplica && !cluster.Members.Any(Acknowledgement.From(this).IsKnownTo);

    /// <summary>Whether the disk with its pinset, and so with the members that it knew, has ever been replaced.</summary>
    public bool HasLostPinset => _disks > 0;

    /// <summary>Whether its replica lacks changes before those that it has, which cannot happen in Raft mode.</summary>
    public bool IsMerging => cluster.Raft is null && !Replica!.Includes(ClaimOracle.Beginning);

    public bool IsSlow { get; set; }

    /// <summary>The additional time that the IPFS daemon needs to read the blocks of a delta before it pins the root.</summary>
    public TimeSpan ExtraWalkTime { get; set; }

    /// <summary>The time that its IPFS daemon needs for each block of a fetch, beyond the search.</summary>
    public TimeSpan ExtraFetchTime { get; set; }

    public TimeSpan ClockError { get; set; }

    /// <summary>Whether a fault or an operator is stopping and starting the machine, so that no other one may.</summary>
    public bool IsClaimed { get; set; }

    /// <summary>The additional time that a check needs for each block.</summary>
    public TimeSpan ExtraReadTime { get; set; }

    /// <summary>Whether a script decides what becomes of its table of blocks. Each stop then leaves the table as a crash does.</summary>
    public bool HasScriptedTable { get; set; }

    public string Folder => Path.Combine(cluster.Folder, $"{number}-{_disks}");

    public void StartPeer()
    {
        // A killed process loses no write that it has made, so the database stays open. RocksDB preallocates a log of the buffer's size.
        var folder = cluster.Raft is null ? Path.Combine(Folder, PinStore.FolderName) : RaftFolder.State;
        _database ??= Database.Open(folder, new DatabaseOptions { Format = PinStore.Format, WriteBufferBytes = 1 << 20 });
        Process = new PeerProcess(this, _database);
        Replica = Process.Consensus;
        Process.Start();
    }

    public void KillPeer()
    {
        if (Process is not null)
            KilledAt = cluster.Scheduler.RunningTime;
        Process?.Kill();
        Process = null;
    }

    public void SetIpfs(bool isUp)
    {
        IsIpfsUp = isUp;
        Process?.Connector.OnHealthChanged();
    }

    public void EraseIpfsDisk() => _laterRepos.Add(Repo = new());

    /// <summary>Puts an earlier repository in the place of the present one. The IPFS daemon must be down.</summary>
    public void Mount(SimRepo repo) => Repo = repo;

    /// <summary>Replaces the disk with the pinset and the tracker's index. The peer must be down, and keeps its identity.</summary>
    public void ErasePeerDisk()
    {
        ClosePinset();
        JoinsRaft = true;
        _disks++;

        // Only the index knew of the damage, so it is again rot that no scrub has found.
        Repo.ForgetFailedChecks(static _ => true);
    }

    /// <summary>Takes a snapshot of the peer's own disk, and returns the action that restores it. The peer must be down.</summary>
    public Action SnapshotPeerDisk()
    {
        var snapshot = $"{Folder}-snapshot";
        _database!.Sync();
        foreach (var file in Directory.GetFiles(Folder, "*", SearchOption.AllDirectories))
        {
            var copy = new FileInfo(Path.Combine(snapshot, Path.GetRelativePath(Folder, file)));
            copy.Directory!.Create();
            File.Copy(file, copy.FullName);
        }

        return () =>
        {
            ErasePeerDisk();
            Directory.Move(snapshot, Folder);
        };
    }

    /// <summary>Makes it a new peer, which has the IPFS daemon's disk of the former one. The disk of the peer must be blank.</summary>
    public void TakeIdentity(Identity next)
    {
        Identity = next;
        Id = next.Id;
        Peer = next.Id.ToByteString();
    }

    public void Dispose() => _database?.Dispose();

    public override string ToString() => IsFollower ? $"follower{number}" : $"peer{number}";
}
