using Libp2p;

namespace Cluster.Consensus.Census;

/// <summary>Two peers that reach each other only through a relay.</summary>
public readonly record struct Detour(PeerId From, PeerId To, PeerId Relay);

/// <summary>Asks the peers which of their connections depend on a relay. Thread-safe.</summary>
public interface IDetourSource
{
    /// <summary>Returns the detours of the peers that respond. Either end may report a detour, or both.</summary>
    Task<Detour[]> ReadDetoursAsync(CancellationToken cancellationToken);
}
