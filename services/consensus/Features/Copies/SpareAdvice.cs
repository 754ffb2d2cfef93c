using Cluster.Contracts.Api.V1;
using Libp2p;
using Pin = Cluster.Model.Pin;

namespace Cluster.Consensus.Copies;

/// <summary>
/// Corrects the command of an entry in the list of what holds space. A tracker knows only that a pin or a peer is awaited, and so would
/// advise giving it up even where another command keeps the content. Does no I/O.
/// </summary>
/// <param name="Running">The peers that send pings.</param>
/// <param name="InMaintenance">The peers that are expected back, whether or not they run.</param>
/// <param name="Now">The time of the report.</param>
internal sealed record SpareAdvice(IReadOnlySet<PeerId> Running, IReadOnlyCollection<PeerId> InMaintenance, DateTimeOffset Now)
{
    private const string Program = "ipfs-cluster-ctl";

    /// <summary>Every moved copy waits for the release delay and a hash on its new holders, which no repair shortens.</summary>
    private static readonly TimeSpan OrdinaryWait = TimeSpan.FromMinutes(10);

    /// <param name="group">The entry, which is changed.</param>
    /// <param name="awaited">The record of its awaited pin; null if it awaits none, or if that is not listed.</param>
    public void Correct(SpareGroup group, Pin? awaited)
    {
        if (awaited is not null)
            CorrectWaitForPin(group, awaited);
        else if (PeerId.TryParse(group.AwaitedPeer, out var peer, out _) && Running.Contains(peer))
            group.Command = "";
    }

    private void CorrectWaitForPin(SpareGroup group, Pin pin)
    {
        var silent = pin.IsOnAllPeers ? [] : (pin.Allocations ?? []).Where(peer => !Running.Contains(peer)).ToArray();

        // An update whose holders all run cannot find its content, so only giving it up frees the old version.
        if (silent.Length == 0 && group.Reason != SpareReason.Confirmation)
            return;
        group.AwaitedCid = "";
        if (silent.Except(InMaintenance).ToArray() is [var dead, ..])
            (group.AwaitedPeer, group.Command) = (dead.ToString(), $"{Program} peers drain {dead}");
        else
            group.Command = silent.Length > 0 || pin.IsOnAllPeers || IsRecent(group) ? "" : $"{Program} repair";
    }

    private bool IsRecent(SpareGroup group) => group.OldestTime is { } since && Now - since.ToDateTimeOffset() < OrdinaryWait;
}
