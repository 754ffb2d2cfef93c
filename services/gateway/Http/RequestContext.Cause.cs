using Cluster.Contracts;

namespace Cluster.Gateway.Http;

// The APIs of v1.1.6 have no field for the cause of an error. It travels as a header or a trailer, to clients that ask for it.
public sealed partial class RequestContext
{
    // Proxies limit all headers of a response to a few kilobytes.
    private const int MaxFactsLength = 2000;

    /// <summary>The cause of the error with which the request fails.</summary>
    public ErrorCause Cause { get; private set; }

    /// <summary>Whether there is a cause, and the client has asked for it.</summary>
    internal bool ReportsCause => Cause != ErrorCause.Unspecified && RequestHeaders.ContainsKey(ErrorCauses.RequestHeader);

    /// <summary>Notes the cause before the error is sent. If the response has begun, the cause follows in its trailer.</summary>
    public void SetCause(ErrorCause cause)
    {
        Cause = cause;
        if (ReportsCause && !HasStarted)
            ResponseHeaders[ErrorCauses.Header] = cause.ToName();
    }

    /// <summary>Notes the cause and the facts of an exception.</summary>
    public void SetCause(Exception error) => SetCause(error.GetCause(), error.GetFacts());

    /// <summary>Notes a cause. Unless the response has begun, its facts are sent too.</summary>
    public void SetCause(ErrorCause cause, IReadOnlyDictionary<string, string> facts)
    {
        SetCause(cause);
        if (!ReportsCause || HasStarted)
            return;
        var query = string.Join('&', facts.Select(static fact => $"{fact.Key}={Uri.EscapeDataString(fact.Value)}"));
        if (query.Length is > 0 and <= MaxFactsLength)
            ResponseHeaders[ErrorCauses.FactsHeader] = query;
    }
}
