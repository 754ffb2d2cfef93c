using Cluster.Ctl.Mirroring;
using Ipld;

namespace Cluster.Ctl.Pulling;

/// <summary>A file or link as a pull has left it.</summary>
/// <param name="Cid">The entry that it equals; undefined if that is not known, or if it lacks its mode or date.</param>
/// <param name="Stamp">As long as it has this stamp, it need not be read.</param>
/// <param name="Digest">With another stamp, its <see cref="ContentDigest"/> tells whether it was edited or only touched.</param>
internal sealed record CopyRecord(Cid Cid, FileStamp Stamp, UInt128 Digest);
