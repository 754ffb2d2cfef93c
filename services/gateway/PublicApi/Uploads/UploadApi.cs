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
internal sealed class UploadApi(ServiceClients peer, KeyRing keys, ResumableUploads resumables) : UploadService.UploadServiceBase
{
    // The options travel in the URL, and the head of a request may have 8 KiB.
    private const int MaxOptionsBytes = 2048;
    private const int DefaultTtlSeconds = 600;
    private const int MaxTtlSeconds = 3600;

    private readonly SignedUrls _urls = new(peer, keys);

    public ApiService Service => new(UploadService.Descriptor, binder => UploadService.BindService(binder, this))
    {
        CreateRoutes = methods =>
        {
            var tus = new TusEndpoint(peer, resumables, _urls);
            return [.. new UploadEndpoint(peer, _urls, tus, methods.Single(IsAdd)).Routes, .. tus.Routes];
        },
    };

    public override async Task<UploadUrl> CreateUploadUrl(CreateUploadUrlRequest request, ServerCallContext context)
    {
        var options = request.Options ?? new();
        var ttl = request.Ttl?.Seconds ?? DefaultTtlSeconds;
        if (request.MaxBytes <= 0)
            throw ApiStatus.InvalidArgument("max_bytes", "set the most bytes that an upload may have");
        if (ttl is < 1 or > MaxTtlSeconds)
            throw ApiStatus.InvalidArgument("ttl", $"expected 1 to {MaxTtlSeconds} seconds");
        if (options.CalculateSize() + (request.File?.CalculateSize() ?? 0) > MaxOptionsBytes)
            throw ApiStatus.InvalidArgument("options", $"they may have {MaxOptionsBytes} bytes; add larger metadata with UpdatePin");
        ApiLimits.ValidateWait(options.Wait, ApiPinMapper.ToMessage(options.Pin));
        ResumableFile.Validate(request.File, request.Options);

        var expires = DateTimeOffset.FromUnixTimeSeconds(peer.Time.GetUtcNow().ToUnixTimeSeconds() + ttl);
        var terms = new UploadTerms { Expires = expires.ToMessage(), MaxBytes = request.MaxBytes, Options = options.ToByteString() };
        terms.File = request.File?.ToByteString() ?? ByteString.Empty;
        var path = UploadEndpoint.Path + await _urls.SignAsync(terms, context.CancellationToken);
        return new UploadUrl { Url = GetBaseUrl(context.GetRequest()) + path, Path = path, ExpireTime = expires.ToTimestamp() };
    }

    public override async Task<ResumableUpload> CreateResumableUpload(CreateResumableUploadRequest request, ServerCallContext context)
    {
        using var open = peer.OpenUploads.BeginRequest(peer.Time);
        await context.GetRequest().BeginUploadAsync();
        return await resumables.CreateAsync(request, tusMetadata: "", context.CancellationToken);
    }

    public override async Task<ResumableUpload> GetResumableUpload(GetResumableUploadRequest request, ServerCallContext context) =>
        (await resumables.GetAsync(request.Id, context.CancellationToken)).Upload;

    public override Task<UploadProgress> GetUploadProgress(GetUploadProgressRequest request, ServerCallContext context) =>
        new UploadProgressReader(peer).ReadAsync(request.Id, context.CancellationToken);

    private static bool IsAdd(ApiMethod method) => method.Descriptor.FullName == $"{ContentService.Descriptor.FullName}.Add";

    /// <summary>Returns the address that the client has used. Only this client gets the result, so its headers can be believed.</summary>
    private static string GetBaseUrl(RequestContext request)
    {
        var scheme = Read("X-Forwarded-Proto") ?? request.Features.GetRequiredFeature<IHttpRequestFeature>().Scheme;
        var host = Read("X-Forwarded-Host") ?? request.RequestHeaders.Host.ToString();
        return $"{scheme}://{host}{Read("X-Forwarded-Prefix")?.TrimEnd('/')}";

        string? Read(string header) => request.RequestHeaders[header] is [{ Length: > 0 } first, ..] ? first.Split(',')[0].Trim() : null;
    }
}
