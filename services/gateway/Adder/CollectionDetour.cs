using Cluster.Contracts.V1;
using Google.Protobuf;

namespace Cluster.Gateway.Adder;

/// <summary>
/// Leads an upload past the peers whose IPFS daemon collects garbage, which can take days. Such a peer stays allocated, and fetches the
/// content afterwards. Does no I/O.
/// </summary>
public static class CollectionDetour
{
    /// <summary>Returns the peers that receive the blocks. They are the planned ones if the upload cannot do without any of them.</summary>
    /// <param name="planned">The allocated peers, or only the contacted one.</param>
    /// <param name="allocation">The response that names the collecting peers.</param>
    /// <param name="required">The number of copies that the acknowledgement promises.</param>
    public static List<ByteString> Choose(List<ByteString> planned, BlockAllocateResponse allocation, int required)
    {
        if (allocation.Ready.Count < required)
            return planned;
        var others = planned.FindAll(peer => !allocation.Collecting.Contains(peer));
        return others.Count > 0 ? others : [.. allocation.Ready.Take(required)];
    }
}
