using Cluster.Contracts;
using ExistingPin = Cluster.Contracts.Api.V1.ExistingPin;

namespace Cluster.Gateway.Http;

/// <summary>Tells clients of the APIs of v1.1.6 about the pins that they had before a write.</summary>
internal static class ExistingPinHeaders
{
    /// <summary>Returns the values of the header for a client that asks for causes. Others get the responses of v1.1.6.</summary>
    public static string[] ListExisting(this RequestContext exchange, IEnumerable<ExistingPin?> pins) =>
        exchange.RequestHeaders.ContainsKey(ErrorCauses.RequestHeader) ? ExistingPins.ToHeaders(pins.OfType<ExistingPin>()) : [];

    /// <summary>Adds the header to a response that has not begun.</summary>
    public static void ReportExisting(this RequestContext exchange, IEnumerable<ExistingPin?> pins)
    {
        if (!exchange.HasStarted && exchange.ListExisting(pins) is [_, ..] values)
            exchange.ResponseHeaders[ExistingPins.Header] = values;
    }
}
