using System.Globalization;
using System.Net;
using System.Security.Cryptography;
using System.Text;
using Cluster.Contracts;
using Cluster.Contracts.Api.V1;
using Cluster.Hosting.Workers;
using Cluster.Outgoing;
using Libp2p;

namespace Cluster.Consensus.Events;

/// <summary>
/// Posts events, signed as Standard Webhooks describes. Secrets are derived from the peer's private key, so no database, backup or export
/// holds one. Thread-safe.
/// </summary>
internal sealed class WebhookSender(PrivateKey identity, TimeProvider timeProvider, ILogger logger) : IDisposable
{
    private static readonly TimeSpan RequestTimeout = TimeSpan.FromSeconds(15);

    private readonly Lazy<HttpMessageInvoker> _http = new(() =>
    {
        var handler = OutgoingHttp.CreateHandler(warning => EventsLog.ProxyNotUsed(logger, warning));
        handler.AllowAutoRedirect = false;
        handler.UseCookies = false;
        handler.PooledConnectionLifetime = TimeSpan.FromMinutes(5);
        handler.ConnectTimeout = RequestTimeout;
        return new(new ProxyPasswordHandler(handler));
    });

    /// <summary>Returns the secret in the form for receivers.</summary>
    public string GetSecret(Webhook webhook) => "whsec_" + Convert.ToBase64String(GetKey(webhook));

    /// <summary>Makes one attempt. Returns null on success.</summary>
    public async Task<WebhookFailure?> SendAsync(Webhook webhook, Event message, CancellationToken cancellationToken)
    {
        var time = message.EventTime.ToDateTime().ToString("O", CultureInfo.InvariantCulture);
        var body = $$"""{"type":"{{message.Type}}","timestamp":"{{time}}","data":{{ApiJson.Formatter.Format(message)}}}""";
        var now = timeProvider.GetUtcNow().ToUnixTimeSeconds().ToString(CultureInfo.InvariantCulture);
        var signature = HMACSHA256.HashData(GetKey(webhook), Encoding.UTF8.GetBytes($"{message.Id}.{now}.{body}"));
        using var request = new HttpRequestMessage(HttpMethod.Post, webhook.Url);
        request.Content = new StringContent(body, Encoding.UTF8, "application/json");
        request.Headers.Add("user-agent", "Cluster.Micro");
        request.Headers.Add("webhook-id", message.Id);
        request.Headers.Add("webhook-timestamp", now);
        request.Headers.Add("webhook-signature", "v1," + Convert.ToBase64String(signature));
        using var deadline = new Deadline(RequestTimeout, timeProvider, cancellationToken);
        try
        {
            using var response = await _http.Value.SendAsync(request, deadline.Token);
            return response.IsSuccessStatusCode ? null : Describe(response);
        }
        catch (HttpRequestException error)
        {
            // The text of this kind quotes what the server has sent.
            return new(error.HttpRequestError == HttpRequestError.InvalidResponse
                ? "the receiver does not speak HTTP"
                : error.GetBaseException().Message);
        }
        catch (OperationCanceledException) when (!cancellationToken.IsCancellationRequested)
        {
            return new($"the receiver did not respond within {RequestTimeout.Seconds} s");
        }
    }

    public void Dispose()
    {
        if (_http.IsValueCreated)
            _http.Value.Dispose();
    }

    private WebhookFailure Describe(HttpResponseMessage response)
    {
        // A date is compared with the receiver's own clock, if it sends that.
        var wanted = response.Headers.RetryAfter;
        var retryAfter = wanted?.Delta ?? (wanted?.Date - (response.Headers.Date ?? timeProvider.GetUtcNow()));
        return new($"the receiver responded with status {(int)response.StatusCode}")
        {
            IsGone = response.StatusCode == HttpStatusCode.Gone,
            IsBusy = response.StatusCode == HttpStatusCode.TooManyRequests || retryAfter is not null,
            RetryAfter = retryAfter,
        };
    }

    private byte[] GetKey(Webhook webhook)
    {
        var purpose = string.Create(CultureInfo.InvariantCulture, $"webhook {webhook.Name} {webhook.CreateTime.ToDateTime().Ticks}");
        return HKDF.DeriveKey(HashAlgorithmName.SHA256, identity.ToProtobuf(), 32, info: Encoding.UTF8.GetBytes(purpose));
    }
}
