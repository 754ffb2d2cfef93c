using Ipld;

namespace Cluster.Model.PinningService;

/// <summary>
/// The bookkeeping that a pin carries in its metadata, where every release replicates it. A mark that names a CID has an effect on the life
/// of that CID's pin only, so metadata that <c>pin update</c> has copied to another pin marks nothing.
/// </summary>
public closed record PinMark
{
    /// <summary>The pin exists only for requests, and is removed with the last one.</summary>
    /// <param name="Content">The CID of the pin.</param>
    public sealed record Requested(Cid Content) : PinMark;

    /// <summary>The pin is an administrator's, and its expiry waits here until the last request is removed.</summary>
    /// <param name="Content">The CID of the pin.</param>
    /// <param name="ExpirySeconds">The expiry in seconds since 1970; above 0.</param>
    public sealed record Postponed(Cid Content, long ExpirySeconds) : PinMark;

    /// <summary>Like <see cref="Requested"/>, and the fetch counts against a quota, so the holders read every block.</summary>
    /// <param name="Content">The CID of the pin; undefined if the stored text names none.</param>
    public sealed record Metered(Cid Content) : PinMark;

    /// <summary>Like <see cref="Metered"/>, on a write that replaces the labels of the pin.</summary>
    /// <param name="Content">The CID of the pin; undefined if the stored text names none.</param>
    /// <param name="Alternates">Changes with each such write, because Raft members skip one whose name and metadata are the pin's.</param>
    public sealed record Relabeled(Cid Content, bool Alternates) : PinMark;

    /// <summary>The pin is an administrator's upload whose base is not proven whole, so the holders read every block.</summary>
    /// <param name="Base">The base, with the most that the upload has beyond it.</param>
    public sealed record UnprovenBase(Ancestor Base) : PinMark;
}
