using System.Globalization;
using System.Runtime.CompilerServices;
using Cluster.Contracts;
using Cluster.Contracts.Api.V1;
using Cluster.Gateway.Access;
using Cluster.Gateway.Clients;
using Cluster.Gateway.Http;
using Cluster.Hosting.PublicApi;
using Grpc.Core;
using Microsoft.AspNetCore.Http;
using UploadTerms = Cluster.Contracts.V1.UploadTerms;

namespace Cluster.Gateway.PublicApi.Uploads;

/// <summary>
/// Serves tus 1.0 with the extensions creation, expiration and termination. Clients with credentials use <see cref="Path"/>. Those of a
/// signed URL use that URL, and then one with a secret for their upload alone, which lasts as long as the upload.
/// </summary>
internal sealed class TusEndpoint(ServiceClients peer, ResumableUploads uploads, SignedUrls urls)
{
    public const string Path = ApiJson.PathPrefix + "tus";

    private const string Version = "1.0.0";
    private const string VersionHeader = "Tus-Resumable";
    private const string BodyType = "application/offset+octet-stream";

    private const string ExposedHeaders = "Location, Tus-Resumable, Tus-Version, Tus-Extension, Upload-Offset, Upload-Length, "
        + "Upload-Metadata, Upload-Expires, Upload-Cid, Upload-Folder-Cid, " + SecondCopies.Header;

    // A client that cannot send one of the other methods sends POST, and names the method in a header.
    private static readonly string[] UploadMethods = ["HEAD", "PATCH", "DELETE", "POST"];

    public Route[] Routes =>
    [
        new("POST", Path, Permission.WritePins, context => ServeAsync(context, () => CreateAsync(context, terms: null))),
        new("OPTIONS", Path, Permission.Public, SendCapabilitiesAsync),
        .. UploadMethods.Select(method => new Route(method, Path + "/{id}", Permission.WritePins, ContinueAsync)),
        .. UploadMethods.Select(method =>
            new Route(method, UploadEndpoint.Path + "/{id}", Permission.Public, ContinueSignedAsync) { AllowsAnyOrigin = true }),
        new("OPTIONS", UploadEndpoint.Path + "/{id}", Permission.Public, SendOptionsAsync) { AllowsAnyOrigin = true },
    ];

    public static bool IsTus(RequestContext context) => context.RequestHeaders.ContainsKey(VersionHeader);

    /// <summary>Responds to OPTIONS on a signed URL, which may be the preflight of a page of any origin.</summary>
    public static ValueTask SendOptionsAsync(RequestContext context)
    {
        var headers = context.ResponseHeaders;
        headers.AccessControlAllowOrigin = "*";
        headers.AccessControlAllowMethods = "POST, PUT, HEAD, PATCH, DELETE";
        headers.AccessControlAllowHeaders = "*";
        headers.AccessControlMaxAge = "3600";
        return SendCapabilitiesAsync(context);
    }

    /// <summary>Begins an upload through a signed URL.</summary>
    public ValueTask CreateSignedAsync(RequestContext context) =>
        urls.RunAsync(context, upload: "", terms => ServeAsync(context, () => CreateAsync(context, terms)));

    private static ValueTask SendCapabilitiesAsync(RequestContext context)
    {
        SetCommonHeaders(context);
        context.ResponseHeaders["Tus-Version"] = Version;
        context.ResponseHeaders["Tus-Extension"] = "creation,expiration,termination";
        context.SendEmpty(204, json: false);
        return ValueTask.CompletedTask;
    }

    private static void SetCommonHeaders(RequestContext context)
    {
        var headers = context.ResponseHeaders;
        (headers[VersionHeader], headers.CacheControl) = (Version, "no-store");
        if (headers.AccessControlAllowOrigin.Count > 0)
            headers.Append("Access-Control-Expose-Headers", ExposedHeaders);
    }

    private static async ValueTask ServeAsync(RequestContext context, Func<Task> handle)
    {
        SetCommonHeaders(context);
        if (context.RequestHeaders[VersionHeader] != Version)
        {
            context.ResponseHeaders["Tus-Version"] = Version;
            await SendErrorAsync(context, 412, ApiStatus.InvalidArgument(VersionHeader, $"expected {Version}"));
            return;
        }

        try
        {
            await handle();
        }
        catch (RpcException error) when (!context.Aborted.IsCancellationRequested)
        {
            error = ApiStatus.WithDetails(error);
            await SendErrorAsync(context, GetStatus(error), error);
        }
    }

    /// <summary>Tus clients ask for the offset again after 409 and after a server error, and give up after any other status.</summary>
    private static int GetStatus(RpcException error) => error.GetCause() switch
    {
        ErrorCause.OffsetMismatch or ErrorCause.BlocksMissing => 409,
        ErrorCause.PeerFull or ErrorCause.DiskFull => 507,
        ErrorCause.RequestTooLarge => 413,
        _ => error.StatusCode is StatusCode.Aborted or StatusCode.ResourceExhausted ? 503 : ApiStatus.ToHttp(error),
    };

    private static ValueTask SendErrorAsync(RequestContext context, int status, RpcException error)
    {
        context.SetCause(error.GetCause());
        var body = context.Scratch;
        PublicApiErrors.Write(body, status, error);
        return context.AnswerJsonAsync(status, body);
    }

    private static void Send(RequestContext context, int status, ResumableUpload upload, bool isSigned)
    {
        var headers = context.ResponseHeaders;
        headers["Upload-Offset"] = upload.Offset.ToString(CultureInfo.InvariantCulture);
        if (upload.Cid.Length == 0)
            headers["Upload-Expires"] = upload.ExpireTime.ToDateTimeOffset().ToString("R", CultureInfo.InvariantCulture);
        else
            headers["Upload-Cid"] = upload.Cid;
        if (upload.SingleCopy)
            headers[SecondCopies.Header] = "true";

        // The CID of a folder would let a visitor read all of it.
        if (upload.FolderCid.Length > 0 && !isSigned)
            headers["Upload-Folder-Cid"] = upload.FolderCid;
        context.SendEmpty(status, json: false);
    }

    private static long ReadNumber(RequestContext context, string header) =>
        long.TryParse(context.RequestHeaders[header].ToString(), NumberStyles.None, CultureInfo.InvariantCulture, out var number)
            ? number
            : throw ApiStatus.InvalidArgument(header, "this header must give a number of bytes");

    /// <summary>Of a visitor's metadata only the name of the file counts, and it cannot erase the labels of a pin.</summary>
    private static CreateResumableUploadRequest ToRequest(UploadTerms terms, string filename) => terms.File.IsEmpty
        ? new() { Filename = filename, Options = new(AddOptions.Parser.ParseFrom(terms.Options)) { Merge = true, NameFromPath = true } }
        : new() { File = FolderFile.Parser.ParseFrom(terms.File) };

    private static async IAsyncEnumerable<ReadOnlyMemory<byte>> ReadBodyAsync(
        RequestContext context, [EnumeratorCancellation] CancellationToken cancellationToken = default)
    {
        for (var hasEnded = false; !hasEnded;)
        {
            cancellationToken.ThrowIfCancellationRequested();
            var read = await context.Body.ReadAsync(cancellationToken);
            try
            {
                foreach (var segment in read.Buffer)
                    yield return segment;
            }
            finally
            {
                context.Body.AdvanceTo(read.Buffer.End);
            }

            hasEnded = read.IsCompleted;
        }
    }

    private async Task CreateAsync(RequestContext context, UploadTerms? terms)
    {
        var (size, header) = (ReadNumber(context, "Upload-Length"), context.RequestHeaders["Upload-Metadata"].ToString());
        if (size > terms?.MaxBytes)
            throw new LimitException(413, $"the upload is larger than the {terms!.MaxBytes} bytes that its URL allows");
        var metadata = TusMetadata.Parse(header);
        var request = terms is null ? metadata.ToRequest() : ToRequest(terms, metadata.Filename);
        request.SizeBytes = size;
        using var open = peer.OpenUploads.BeginRequest(peer.Time);
        await context.BeginUploadAsync();
        var upload = await uploads.CreateAsync(request, header, context.Aborted);

        // Without a host, the location is right behind any reverse proxy.
        var own = new UploadTerms { Upload = upload.Id, Expires = upload.ExpireTime.ToDateTimeOffset().ToMessage() };
        context.ResponseHeaders.Location = terms is null
            ? $"{Path}/{upload.Id}"
            : $"{UploadEndpoint.Path}/{upload.Id}{await urls.SignAsync(own, context.Aborted)}";
        Send(context, 201, upload, isSigned: terms is not null);
    }

    private async Task<ResumableUpload> AppendAsync(RequestContext context, string id)
    {
        var (offset, length) = (ReadNumber(context, "Upload-Offset"), context.RequestHeaders.ContentLength ?? 0);
        using var open = peer.OpenUploads.BeginRequest(peer.Time);
        await context.BeginUploadAsync();
        var body = new UploadBody(offset, length, ReadBodyAsync(context), context.CloseConnection, context.AccessEnded);
        return await uploads.AppendAsync(id, body, context.Aborted);
    }

    private ValueTask ContinueAsync(RequestContext context) => ServeAsync(context, () => DispatchAsync(context, isSigned: false));

    private ValueTask ContinueSignedAsync(RequestContext context) =>
        urls.RunAsync(context, context.Parameters["id"], _ => ServeAsync(context, () => DispatchAsync(context, isSigned: true)));

    private async Task DispatchAsync(RequestContext context, bool isSigned)
    {
        var (id, headers) = (context.Parameters["id"], context.RequestHeaders);
        switch (context.Method == "POST" ? headers["X-HTTP-Method-Override"].ToString() : context.Method)
        {
            case "HEAD":
                var (upload, metadata) = await uploads.GetAsync(id, context.Aborted);
                context.ResponseHeaders["Upload-Length"] = upload.SizeBytes.ToString(CultureInfo.InvariantCulture);
                if (metadata.Length > 0)
                    context.ResponseHeaders["Upload-Metadata"] = metadata;
                Send(context, 200, upload, isSigned);
                break;
            case "PATCH" when !string.Equals(headers.ContentType, BodyType, StringComparison.OrdinalIgnoreCase):
                await SendErrorAsync(context, 415, ApiStatus.InvalidArgument("Content-Type", $"expected {BodyType}"));
                break;
            case "PATCH":
                Send(context, 204, await AppendAsync(context, id), isSigned);
                break;
            case "DELETE":
                await uploads.DiscardAsync(id, context.Aborted);
                context.SendEmpty(204, json: false);
                break;
            default:
                throw ApiStatus.InvalidArgument("X-HTTP-Method-Override", "expected HEAD, PATCH or DELETE");
        }
    }
}
