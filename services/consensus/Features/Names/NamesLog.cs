using Libp2p;

namespace Cluster.Consensus.Names;

/// <summary>Log messages of the sites' names, in the facility <c>cluster</c>. Event ids 8700 to 8799.</summary>
internal static partial class NamesLog
{
    [LoggerMessage(8700, LogLevel.Warning, "the record of the IPNS name {Name} was not handed to the IPFS daemon: {Reason}")]
    internal static partial void NotHanded(ILogger logger, PeerId name, string reason);
}
