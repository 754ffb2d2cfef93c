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
        + "Upload-Metadata, Upload-Expires, Upload-Cid, Upload-Folder-Cid, " + SecondCopies.Header + ", " + ExistingPins.Header;

    // A client that cannot send one of the other methods sends POST, and names the method in a header.
    private static readonly string[] UploadMethods = ["HEAD", "PATCH", "DELETE", "POST"];

    public Route[] Routes =>
    [
        new("POST", Path, Permission.WritePins, context => ServeAsync(context, () => CreateAsync(context, terms: null)))
        {
            AllowsFinalSlash = true,
        },
        new("OPTIONS", Path, Permission.Public, SendCapabilitiesAsync) { AllowsFinalSlash = true },
        .. UploadMethods.Select(method => new Route(method, Path + "/{id}", Permission.WritePins, ContinueAsync)),
        .. UploadMethods.Select(method =>
            new Route(method, UploadEndpoint.Path + "/{id}", Permission.Public, ContinueSignedAsync) { AllowsAnyOrigin = true }),
        new("OPTIONS", UploadEndpoint.Path + "/{id}", Permission.Public, SendOptionsAsync) { AllowsAnyOrigin = true },
    ];

    public static bool IsTus(RequestContext context) => context.RequestHeaders.ContainsKey(VersionHeader);

    /// <summary>Returns whether a request to a signed URL means anything else than that its body is all of the content.</summary>
    public static bool IsPartial(RequestContext context) => IsTus(context) || UnsupportedHeaders.Find(context.RequestHeaders) is not null
        || context.RequestHeaders.ContainsKey("Upload-Length") || context.RequestHeaders.ContainsKey("Upload-Offset");

    /// <summary>Returns the method that a request stands for.</summary>
    public static string GetMethod(RequestContext context) =>
        context.Method == "POST" && context.RequestHeaders["X-HTTP-Method-Override"] is [{ } named] ? named : context.Method;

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
        headers[VersionHeader] = Version;
        headers.CacheControl = "no-store";
        if (headers.AccessControlAllowOrigin.Count > 0)
            headers.Append("Access-Control-Expose-Headers", ExposedHeaders);
    }

    private static async ValueTask ServeAsync(RequestContext context, Func<Task> handle)
    {
        SetCommonHeaders(context);
        if (UnsupportedHeaders.Find(context.RequestHeaders) is var (header, reason))
        {
            await SendErrorAsync(context, 400, ApiStatus.InvalidArgument(header, reason));
            return;
        }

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
            await SendErrorAsync(context, TusStatus.FromError(error), error);
        }
    }

    private static ValueTask SendErrorAsync(RequestContext context, int status, RpcException error)
    {
        context.SetCause(error.GetCause());
        var body = context.Scratch;
        PublicApiErrors.Write(body, status, error);
        return context.AnswerJsonAsync(context.Errors.ChooseStatus(context, status), body);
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
        if (upload.Existing is { } existing && !isSigned)
            headers[ExistingPins.Header] = ExistingPins.ToHeaders([existing]);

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
        if (GetMethod(context) != "POST")
            throw ApiStatus.InvalidArgument("method", "begin an upload with POST, and send its bytes to the Location of the response");
        if (context.RequestHeaders is { ContentLength: > 0 } or { TransferEncoding.Count: > 0, ContentType: [BodyType] })
            throw ApiStatus.InvalidArgument("body", "this request takes no bytes: turn off the client's option uploadDataDuringCreation");
        var size = ReadNumber(context, "Upload-Length");
        var header = context.RequestHeaders["Upload-Metadata"].ToString();
        if (size > terms?.MaxBytes)
            throw new LimitException(413, $"the upload is larger than the {terms!.MaxBytes} bytes that its URL allows");
        var metadata = TusMetadata.Parse(header);
        if (terms is { File.IsEmpty: false } && metadata.Directories.Length > 0)
            throw ApiStatus.InvalidArgument("relativePath", "this URL takes one file, and no directory: choose a single file");
        var request = terms is null ? metadata.ToRequest() : ToRequest(terms, metadata.Filename);
        request.SizeBytes = size;
        using var open = peer.OpenUploads.BeginRequest(peer.Time);
        await context.BeginUploadAsync();
        var upload = await uploads.CreateAsync(request, header, context.Aborted);

        // A relative location is right behind any reverse proxy, also under a path prefix.
        var location = $"{context.Path[(context.Path.LastIndexOf('/') + 1)..]}/{upload.Id}".TrimStart('/');
        var own = new UploadTerms { Upload = upload.Id, Expires = upload.ExpireTime.ToDateTimeOffset().ToMessage() };
        context.ResponseHeaders.Location = terms is null ? location : location + await urls.SignAsync(own, context.Aborted);
        Send(context, 201, upload, isSigned: terms is not null);
    }

    private async Task<ResumableUpload> AppendAsync(RequestContext context, string id)
    {
        var offset = ReadNumber(context, "Upload-Offset");
        var length = context.RequestHeaders.ContentLength ?? 0;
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
        var id = context.Parameters["id"];
        switch (GetMethod(context))
        {
            case "HEAD":
                var (upload, metadata) = await uploads.GetAsync(id, context.Aborted);
                context.ResponseHeaders["Upload-Length"] = upload.SizeBytes.ToString(CultureInfo.InvariantCulture);
                if (metadata.Length > 0)
                    context.ResponseHeaders["Upload-Metadata"] = metadata;
                Send(context, 200, upload, isSigned);
                break;
            case "PATCH" when !string.Equals(context.RequestHeaders.ContentType, BodyType, StringComparison.OrdinalIgnoreCase):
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
