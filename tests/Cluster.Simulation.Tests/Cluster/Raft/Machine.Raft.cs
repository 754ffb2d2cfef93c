using Cluster.Consensus.RaftReplication;
using Cluster.Pinset.RaftStore;
using Libp2p;

namespace Cluster.Simulation.Tests.Clusters;

// The directory of Raft mode, which can be replaced while the tracker's index stays.
internal sealed partial class Machine
{
    private RaftDataFolder? _raftFolder;
    private int _raftFolders;

    public RaftDataFolder RaftFolder => _raftFolder ??= CreateRaftFolder();

    /// <summary>Whether it starts with <c>--bootstrap</c>, because it has lost its first directory.</summary>
    public bool JoinsRaft { get; private set; }

    /// <summary>The members that its directory lists.</summary>
    public IReadOnlyList<PeerId> RaftMembers => Replica is RaftConsensus raft ? raft.PeersAsync(default).AsTask().Result : [];

    public bool IsRaftVoter => RaftMembers.Contains(Id);

    /// <summary>Copies the directory as a snapshot of the disk does.</summary>
    public RaftDataFolder CopyRaftFolder()
    {
        var copy = CreateRaftFolder();
        _database!.CreateCheckpoint(copy.State);
        var files = Directory.EnumerateFiles(RaftFolder.Root, "*", SearchOption.AllDirectories);
        foreach (var file in files.Where(file => !file.StartsWith(RaftFolder.State, StringComparison.Ordinal)))
        {
            var target = Path.Combine(copy.Root, Path.GetRelativePath(RaftFolder.Root, file));
            Directory.CreateDirectory(Path.GetDirectoryName(target)!);
            File.Copy(file, target);
        }

        return copy;
    }

    /// <summary>Puts a copy in the place of the directory, or an empty one. The peer must be down.</summary>
    /// <remarks>The peer keeps the copies that the next pinset lacks, because it cannot tell whether they were unpinned.</remarks>
    public void ReplaceRaftFolder(RaftDataFolder? copy)
    {
        ClosePinset();
        _raftFolder = copy;
        JoinsRaft |= copy is null;
        Repo.Leftovers.UnionWith(Repo.Pins.Concat(Repo.DirectPins));
    }

    private void ClosePinset()
    {
        if (_database is { } database)
            Cluster.DisposeAtEnd(database);
        _database = null;
        Replica = null;
        _raftFolder = null;
    }

    private RaftDataFolder CreateRaftFolder()
    {
        var folder = new RaftDataFolder(Path.Combine(Folder, $"raft-{_raftFolders++}"));
        folder.Create(backups: 1);
        return folder;
    }
}
