namespace Cluster.RestClient;

/// <summary>Status, headers and body of a response. Disposing it closes the connection.</summary>
internal sealed class HttpResponse(int status, IReadOnlyList<(string Name, string Value)> headers, ResponseBody body, Stream connection) : IAsyncDisposable
{
    public int Status => status;

    /// <summary>Reads the body; its trailers are there when it has ended.</summary>
    public ResponseBody Body => body;

    public IReadOnlyList<(string Name, string Value)> Headers => headers;

    /// <summary>The first value; empty when there is none.</summary>
    public string Header(string name)
    {
        foreach (var (key, value) in headers)
        {
            if (key.Equals(name, StringComparison.OrdinalIgnoreCase))
                return value;
        }

        return string.Empty;
    }

    /// <summary>The request's body as far as it is still being sent.</summary>
    public PendingRequestBody? Sending { get; set; }

    public async ValueTask DisposeAsync()
    {
        if (Sending is not null)
            await Sending.Cancellation.CancelAsync();
        await connection.DisposeAsync();
    }
}

/// <summary>A request body that is being sent: its cancellation, and its end, which never fails.</summary>
internal sealed record PendingRequestBody(CancellationTokenSource Cancellation, Task End);
