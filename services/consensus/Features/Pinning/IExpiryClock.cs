using Cluster.Model;

namespace Cluster.Consensus.Pinning;

/// <summary>The time by which claims expire. One wrong clock, or one peer that is cut off, must not end pins for all.</summary>
/// <remarks>Features get this time from the <see cref="RemovalGate"/>.</remarks>
public interface IExpiryClock
{
    /// <summary>
    /// Returns the time that a majority of the known members has reached, after the local pinset has received their changes. Returns null
    /// if no majority responds; nothing may expire then.
    /// </summary>
    Task<GoTime?> GetAgreedTimeAsync(CancellationToken cancellationToken);
}
