using System.Diagnostics;

namespace Cluster.Hosting.Telemetry;

/// <summary>
/// Creates the spans of the services. Only the APIs start a trace; every other span continues one that came with a call. Without an exporter nothing is created.
/// </summary>
public static class Tracing
{
    /// <summary>Name of the source, for listeners.</summary>
    public const string SourceName = "Cluster.Micro";

    /// <summary>The header and the gRPC metadata that carry the context.</summary>
    public const string Header = "traceparent";

    private static readonly ActivitySource source = new(SourceName);

    /// <summary>Whether anything listens to spans.</summary>
    public static bool IsEnabled => source.HasListeners();

    /// <summary>The context of the current span in the format of <see cref="Header"/>; empty if the request is not traced.</summary>
    public static string CurrentContext => IsEnabled && Activity.Current is { Recorded: true, Id: { } id } ? id : "";

    /// <summary>Starts the span of an API request; the client may have a trace already.</summary>
    /// <param name="name">Name of the span.</param>
    /// <param name="parent">Value of the client's <see cref="Header"/>, or null.</param>
    public static Activity? StartRequest(string name, string? parent)
    {
        if (!IsEnabled)
            return null;
        // The server's own activity is not part of the trace.
        Activity.Current = null;
        return source.StartActivity(name, ActivityKind.Server, ActivityContext.TryParse(parent, null, isRemote: true, out var context) ? context : default);
    }

    /// <summary>Continues a trace and makes the span the current one of the caller's asynchronous method.</summary>
    /// <param name="name">Name of the span, such as "connector/Pin".</param>
    /// <param name="parent">The context that came with the call; empty if it is not traced.</param>
    /// <param name="kind">Server for calls of another process.</param>
    public static Activity? Continue(string name, string? parent, ActivityKind kind = ActivityKind.Server) =>
        !string.IsNullOrEmpty(parent) && IsEnabled && ActivityContext.TryParse(parent, null, isRemote: true, out var context)
            ? source.StartActivity(name, kind, context)
            : null;

    /// <summary>Continues a trace without making the span the current one: for work that ends elsewhere.</summary>
    /// <inheritdoc cref="Continue"/>
    public static Activity? ContinueDetached(string name, string? parent, ActivityKind kind = ActivityKind.Server)
    {
        if (string.IsNullOrEmpty(parent))
            return null;
        var current = Activity.Current;
        var span = Continue(name, parent, kind);
        Activity.Current = current;
        return span;
    }

    /// <summary>Marks a span as failed.</summary>
    public static void SetFailed(this Activity? span, string reason) => span?.SetStatus(ActivityStatusCode.Error, reason);
}
