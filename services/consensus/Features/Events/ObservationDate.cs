using Cluster.Model.PinningService;
using Cluster.Pinset;
using Google.Protobuf.WellKnownTypes;
using Ipld;
using Event = Cluster.Contracts.Api.V1.Event;

namespace Cluster.Consensus.Events;

/// <summary>
/// Tells which users had a pin when its copies were observed. An earlier event would show a user that someone else had the content.
/// </summary>
/// <remarks>
/// A request has its date from the peer that accepted it, whose clock may be ahead. The stored event then takes that date, so that the
/// reader needs no tolerance.
/// </remarks>
internal static class ObservationDate
{
    /// <summary>Dates an event to the newest request for its content, if that lies in the future.</summary>
    public static Event NotBeforeRequests(this Event message, Cid cid, PinStore state, DateTimeOffset now)
    {
        if (state.Requests.Totals.Requests == 0)
            return message;
        using var snapshot = state.CreateSnapshot();
        if (snapshot.Requests.ListAll(cid).Max(static request => request.OwnedSince) is { } newest && newest > now)
            message.EventTime = newest.ToTimestamp();
        return message;
    }

    /// <summary>Returns whether a request belonged to its owner at the time of a stored event.</summary>
    public static bool Follows(this Event message, PinningRequest request, DateTimeOffset journalTime)
    {
        var since = request.OwnedSince ?? request.ToOwnedPin(null).Timestamp.ToDateTimeOffset();
        return since <= journalTime || since <= message.EventTime?.ToDateTimeOffset();
    }
}
