namespace Libp2p.Transfers;

/// <summary>
/// The signs of life of a neighbour, which is the next peer, service or daemon. All its transfers share them. Thread-safe.
/// </summary>
public interface ILiveness
{
    /// <summary>The time since the last sign of life.</summary>
    TimeSpan Silence { get; }

    /// <summary>Asks for a sign of life without waiting for it, unless such a request is already on its way.</summary>
    void Probe();
}
