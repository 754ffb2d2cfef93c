using System.Text;
using Cluster.Contracts;
using Cluster.Model;
using Cluster.Model.PinningService;
using Cluster.Pinset.Journal;
using Google.Protobuf;
using Event = Cluster.Contracts.Api.V1.Event;

namespace Cluster.Consensus.Events;

/// <summary>Fills events, within a size that every receiver takes.</summary>
internal static class EventMapper
{
    private const int MaxLabelBytes = 4096;
    private const int MaxTextLength = 500;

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

    /// <summary>Returns the entry of an observation. Texts that come from other peers are cut.</summary>
    public static JournalEntry ToEntry(this Event message)
    {
        (message.Reason, message.PeerName) = (Cut(message.Reason), Cut(message.PeerName));
        return new(JournalKind.Observed, message.ToByteArray());
    }

    private static string Cut(string text) => text.Length > MaxTextLength ? text[..MaxTextLength] + "..." : text;
}
