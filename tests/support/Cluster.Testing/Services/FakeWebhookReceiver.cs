using System.Threading.Channels;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.Logging;

namespace Cluster.Testing.Services;

/// <summary>An HTTP server on a free port of loopback that records the requests which it accepts.</summary>
public sealed class FakeWebhookReceiver(WebApplication application) : IAsyncDisposable
{
    private readonly Channel<(string Body, IHeaderDictionary Headers)> _accepted = Channel.CreateUnbounded<(string, IHeaderDictionary)>();

    public string Url => application.Urls.Single() + "/hook";

    /// <summary>Returns the status for a body. A redirection leads to another path here, which accepts all.</summary>
    public Func<string, Task<int>> Respond { get; set; } = _ => Task.FromResult(204);

    /// <summary>The header <c>Retry-After</c> of all responses, if it is set.</summary>
    public string? RetryAfter { get; set; }

    public static async Task<FakeWebhookReceiver> StartAsync()
    {
        var builder = WebApplication.CreateSlimBuilder();
        builder.Logging.ClearProviders();
        builder.WebHost.UseUrls("http://127.0.0.1:0");
        var application = builder.Build();
        var receiver = new FakeWebhookReceiver(application);
        application.Run(receiver.HandleAsync);
        await application.StartAsync();
        return receiver;
    }

    public Task<(string Body, IHeaderDictionary Headers)> ReadAsync() =>
        _accepted.Reader.ReadAsync().AsTask().WaitAsync(TimeSpan.FromMinutes(2));

    public ValueTask DisposeAsync() => application.DisposeAsync();

    private async Task HandleAsync(HttpContext http)
    {
        using var reader = new StreamReader(http.Request.Body);
        var body = await reader.ReadToEndAsync();
        http.Response.Headers.Location = "/moved";
        http.Response.Headers.RetryAfter = RetryAfter;
        http.Response.StatusCode = http.Request.Path == "/hook" ? await Respond(body) : 204;
        if (http.Response.StatusCode == 204)
            _accepted.Writer.TryWrite((body, new HeaderDictionary(http.Request.Headers.ToDictionary(StringComparer.OrdinalIgnoreCase))));
    }
}
