using Cluster.Contracts;
using Cluster.Model;
using Google.Protobuf;

namespace Cluster.RestClient;

// Peers of 2.1.0 lack the Connect protocol, and take the same requests as ApiFrames under another path.
public sealed partial class ClusterClient
{
    private volatile bool _lacksConnect;
    private volatile bool _hasProbedConnect;

    private static ClusterApiException? ReadReleasedEnd(ReadOnlyMemory<byte> payload)
    {
        using var error = payload.IsEmpty ? null : GoJsonSyntax.Parse(payload);
        return error is null ? null : ReadStreamError(error.RootElement);
    }

    private async Task<HttpResponse> OpenFramesAsync(IMessage request, HttpRequest call, CancellationToken cancellationToken)
    {
        if (call.IsBodyRepeatable)
            return await TryConnectAsync(call, cancellationToken) ?? await OpenReleasedAsync();

        // A stream of requests cannot be sent twice, so an empty stream finds out first what the peer understands.
        if (!_hasProbedConnect)
        {
            await using var probe = await TryConnectAsync(call with { Body = static (_, _) => Task.CompletedTask }, cancellationToken);
            _hasProbedConnect = true;
        }

        return await (_lacksConnect ? OpenReleasedAsync() : OpenAsync(call, cancellationToken));

        Task<HttpResponse> OpenReleasedAsync() =>
            OpenAsync(call with { Target = GetCallPath(request), ContentType = ApiFrames.ContentType }, cancellationToken);
    }

    private async Task<HttpResponse?> TryConnectAsync(HttpRequest call, CancellationToken cancellationToken)
    {
        try
        {
            return _lacksConnect ? null : await OpenAsync(call, cancellationToken);
        }
        catch (ClusterApiException error) when (error.Error.Code == 404)
        {
            // Connect sends the errors of a method with the status 200, so this one is about the route.
            _lacksConnect = true;
            return null;
        }
    }
}
