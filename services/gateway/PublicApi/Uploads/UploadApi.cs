using System.Buffers.Text;
using Cluster.Contracts;
using Cluster.Contracts.Api.V1;
using Cluster.Gateway.Access;
using Cluster.Gateway.Clients;
using Cluster.Gateway.Http;
using Cluster.Hosting.PublicApi;
using Google.Protobuf;
using Google.Protobuf.WellKnownTypes;
using Grpc.Core;
using Microsoft.AspNetCore.Http.Features;
using UploadTerms = Cluster.Contracts.V1.UploadTerms;

namespace Cluster.Gateway.PublicApi.Uploads;

/// <summary>The handlers of <see cref="UploadService"/>.</summary>
internal sealed class UploadApi(ServiceClients peer, KeyRing keys) : UploadService.UploadServiceBase
{
    // The options travel in the URL, and the head of a request may have 8 KiB.
    private const int MaxOptionsBytes = 2048;
    private const int DefaultTtlSeconds = 600;
    private const int MaxTtlSeconds = 3600;

    public ApiService Service => new(UploadService.Descriptor, binder => UploadService.BindService(binder, this))
    {
        CreateRoutes = methods => new UploadEndpoint(peer, keys, methods.Single(IsAdd)).Routes,
    };

    public override async Task<UploadUrl> CreateUploadUrl(CreateUploadUrlRequest request, ServerCallContext context)
    {
        var (options, ttl) = (request.Options ?? new(), request.Ttl?.Seconds ?? DefaultTtlSeconds);
        if (request.MaxBytes <= 0)
            throw ApiStatus.InvalidArgument("max_bytes", "set the most bytes that an upload may have");
        if (ttl is < 1 or > MaxTtlSeconds)
            throw ApiStatus.InvalidArgument("ttl", $"expected 1 to {MaxTtlSeconds} seconds");
        if (options.CalculateSize() > MaxOptionsBytes)
            throw ApiStatus.InvalidArgument("options", $"they may have {MaxOptionsBytes} bytes; add larger metadata with UpdatePin");
        ApiLimits.ValidateWait(options.Wait, ApiPinMapper.ToMessage(options.Pin));

        var expires = DateTimeOffset.FromUnixTimeSeconds(peer.Time.GetUtcNow().ToUnixTimeSeconds() + ttl);
        var terms = new UploadTerms { Expires = expires.ToMessage(), MaxBytes = request.MaxBytes, Options = options.ToByteString() };
        var signed = await peer.SendAsync(peer.Signing.SignUploadAsync, terms, context.CancellationToken);
        var path = $"{UploadEndpoint.Path}?{UploadEndpoint.SecretParameter}={Base64Url.EncodeToString(signed.ToByteArray())}";
        return new UploadUrl { Url = GetOrigin(context.GetRequest()) + path, Path = path, ExpireTime = expires.ToTimestamp() };
    }

    public override Task<UploadProgress> GetUploadProgress(GetUploadProgressRequest request, ServerCallContext context) =>
        new UploadProgressReader(peer).ReadAsync(request.Id, context.CancellationToken);

    private static bool IsAdd(ApiMethod method) => method.Descriptor.FullName == $"{ContentService.Descriptor.FullName}.Add";

    /// <summary>Returns the origin that the client has used. Only this client gets the result, so its headers can be believed.</summary>
    private static string GetOrigin(RequestContext request)
    {
        var scheme = Read("X-Forwarded-Proto") ?? request.Features.GetRequiredFeature<IHttpRequestFeature>().Scheme;
        return $"{scheme}://{Read("X-Forwarded-Host") ?? request.RequestHeaders.Host.ToString()}";

        string? Read(string header) => request.RequestHeaders[header] is [{ Length: > 0 } first, ..] ? first.Split(',')[0].Trim() : null;
    }
}
