using Cluster.Model.Configuration;

namespace Cluster.Pinset;

/// <summary>The ways out for a peer whose stored pinset is damaged, as text for its operator.</summary>
public static class RecoveryAdvice
{
    /// <summary>Returns the reason, followed by commands that work on the damaged folder.</summary>
    public static string Create(string reason, ClusterConfiguration configuration)
    {
        var command = GetCommand(configuration.Folder);
        var folder = configuration.Consensus == "raft" ? Quote(configuration.Raft.DataPath) : "that directory";
        var summary = $"{reason}\nThe data is unchanged, and nothing is unpinned from the IPFS daemon.";
        if (configuration.Cluster.FollowerMode && configuration.Consensus == "crdt")
            return $"{summary} Move {folder} away and start again: a follower fetches the pinset from its cluster.";
        return $"""
            {summary} Either fetch the pinset from another peer:
              {command} state cleanup
              {command} daemon --bootstrap <multiaddress of the peer>
            or move {folder} away and put a copy from a backup in its place,
            or, if no other peer has the pinset, import an export. The first command makes one of what is still readable:
              {command} state export --salvage -f salvaged.json
              {command} state import salvaged.json
            """;
    }

    internal static string GetCommand(string configurationFolder) => $"ipfs-cluster-service --config {Quote(configurationFolder)}";

    private static string Quote(string path) => path.All(static c => char.IsAsciiLetterOrDigit(c) || c is '/' or '.' or '-' or '_')
        ? path
        : $"'{path.Replace("'", @"'\''", StringComparison.Ordinal)}'";
}
