using Cluster.Model;
using Libp2p;

namespace Cluster.Consensus.Pinning;

/// <summary>Decides who holds content that was uploaded although the pinset has it already.</summary>
public interface IUploadPlacement
{
    /// <summary>Returns a pin whose allocations include the receivers of an upload, and whose surplus holders are leaving.</summary>
    /// <param name="planned">The pin with the factors of all its claims, as it would be without the upload.</param>
    /// <param name="existing">The pin in the pinset; null if there is none.</param>
    /// <param name="receivers">The peers to which the upload has gone.</param>
    Pin Include(Pin planned, Pin? existing, IReadOnlyList<PeerId> receivers);
}
