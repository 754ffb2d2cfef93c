using System.Diagnostics;
using KuboRpc.Blocks;

namespace KuboRpc.Http;

/// <summary>One request and its response, for traces and metrics: until the response has been read.</summary>
internal sealed class KuboExchange : IDisposable
{
    // For tracing; without a listener no activity is created.
    private static readonly ActivitySource source = new("KuboRpc");

    private readonly HttpRequestMessage _request;
    private readonly KuboObserver _observer;
    private readonly TimeProvider _timeProvider;
    private readonly Activity? _activity;
    private readonly long _length;
    private readonly long _started;
    private int _status;
    private bool _disposed;

    private KuboExchange(HttpRequestMessage request, string target, KuboObserver observer, TimeProvider timeProvider)
    {
        _request = request;
        _observer = observer;
        _timeProvider = timeProvider;
        _started = timeProvider.GetTimestamp();
        // Read now: it cannot be read any more when the request has been disposed.
        _length = request.Content?.Headers.ContentLength ?? 0;
        var query = target.IndexOf('?', StringComparison.Ordinal);
        var command = query < 0 ? target : target[..query];
        // Health checks and informers belong to no trace.
        if (!source.HasListeners() || Activity.Current is not { Recorded: true } current)
            return;
        _activity = source.StartActivity($"POST /api/v0/{command}", ActivityKind.Client, current.Context);
        if (_activity is null)
            return;
        _activity.SetTag("http.request.method", "POST").SetTag("url.full", request.RequestUri?.OriginalString).SetTag("server.address", request.RequestUri?.Host);
        request.Headers.TryAddWithoutValidation("traceparent", _activity.Id);
    }

    /// <summary>Bytes of the response body that have been read.</summary>
    public long Received { get; set; }

    public static KuboExchange Start(HttpRequestMessage request, string target, KuboObserver observer, TimeProvider timeProvider)
    {
        var current = Activity.Current;
        var exchange = new KuboExchange(request, target, observer, timeProvider);
        // The activity ends where the response is disposed, which may be another method.
        if (exchange._activity is not null)
            Activity.Current = current;
        return exchange;
    }

    public void OnResponse(HttpResponseMessage response)
    {
        _status = (int)response.StatusCode;
        _activity?.SetTag("http.response.status_code", _status);
    }

    public void Fail(Exception failure)
    {
        _activity?.SetStatus(ActivityStatusCode.Error, failure.Message);
        Dispose();
    }

    public void Dispose()
    {
        if (_disposed)
            return;
        _disposed = true;
        _activity?.Dispose();
        // Without a status there was no response.
        if (_status != 0)
            _observer.Completed(_status, _timeProvider.GetElapsedTime(_started), GetSent(), Received);
    }

    private long GetSent() => _request.Content switch
    {
        MultipartUploadContent upload => upload.Sent,
        _ => _length,
    };
}
