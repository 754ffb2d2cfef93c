using System.Text;
using Cluster.Consensus.Metrics;
using Cluster.Contracts;
using Cluster.Model;
using Cluster.Model.PinningService;
using Cluster.Pinset.Journal;
using Google.Protobuf;
using Libp2p;
using Event = Cluster.Contracts.Api.V1.Event;
using PeerName = Cluster.Contracts.Api.V1.PeerName;

namespace Cluster.Consensus.Events;

/// <summary>Fills events, within a size that every receiver takes.</summary>
internal static class EventMapper
{
    private const int MaxLabelBytes = 4096;
    private const int MaxTextLength = 500;

    /// <summary>A pin expires by the clocks of a majority, which may be ahead of the local one.</summary>
    private const int MaxClockLagSeconds = 5;

    /// <summary>Sets CID, name and metadata to those of a pin, without the internal mark of requests.</summary>
    public static Event WithPin(this Event message, Pin pin)
    {
        (message.Cid, message.Name) = (pin.Cid.ToString(), string.Empty);
        message.Metadata.Clear();
        var options = RequestedContent.Unmark(pin).Options.ToMessage();
        message.Truncated = Encoding.UTF8.GetByteCount(options.Name)
            + options.Metadata.Sum(pair => Encoding.UTF8.GetByteCount(pair.Key) + Encoding.UTF8.GetByteCount(pair.Value)) > MaxLabelBytes;
        if (!message.Truncated)
        {
            message.Name = options.Name;
            message.Metadata.Add(options.Metadata);
        }

        return message;
    }

    /// <summary>Adds what explains a change that no user has made: the peers of a move, or the reason for a removal.</summary>
    public static Event WithCause(this Event message, in JournalEntry entry, Pin pin)
    {
        if (entry.Kind == JournalKind.Moved)
        {
            var (sources, targets) = HolderChange.Read(entry.Body.Span);
            message.SourcePeers.Add(sources.Select(static peer => new PeerName { Id = peer.ToString() }));
            message.TargetPeers.Add(targets.Select(static peer => new PeerName { Id = peer.ToString() }));
        }
        else if (entry.Kind is JournalKind.Removed or JournalKind.RequestRemoved && message.Author.Length == 0)
        {
            var hasExpired = pin.IsExpired(GoTime.FromUnix(entry.Time.ToUnixTimeSeconds() + MaxClockLagSeconds));
            message.Change = hasExpired ? "expired" : RequestedContent.IsMarked(pin) ? "unrequested" : string.Empty;
        }

        return message;
    }

    /// <summary>Gives the peers of a move their present names.</summary>
    public static Event WithPeerNames(this Event message, MetricCache metrics)
    {
        foreach (var peer in message.SourcePeers.Concat(message.TargetPeers))
            peer.Name = Cut(metrics.PingOf(PeerId.Parse(peer.Id)).PeerName);
        return message;
    }

    /// <summary>Returns the entry of an observation. Texts that come from other peers are cut.</summary>
    public static JournalEntry ToEntry(this Event message)
    {
        (message.Reason, message.PeerName) = (Cut(message.Reason), Cut(message.PeerName));
        return new(JournalKind.Observed, message.ToByteArray());
    }

    private static string Cut(string text) => text.Length > MaxTextLength ? text[..MaxTextLength] + "..." : text;
}
