using Ipld;

namespace Cluster.Ctl.Pushing;

/// <summary>Ends an attempt whose version no holder vouches for. Another change may have just replaced it.</summary>
internal sealed class NoGoodCopyException(Cid root) : Exception(
    $"no holder has a good copy of the newest version at present, so nothing was pushed. \"status {root}\" shows them. If the copies are "
    + "lost, --force sends all files again.");
