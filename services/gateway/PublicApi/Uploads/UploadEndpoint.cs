using System.Buffers.Text;
using Cluster.Contracts;
using Cluster.Contracts.V1;
using Cluster.Gateway.Access;
using Cluster.Gateway.Adder;
using Cluster.Gateway.Clients;
using Cluster.Gateway.Http;
using Google.Protobuf;
using Grpc.Core;
using AddOptions = Cluster.Contracts.Api.V1.AddOptions;

namespace Cluster.Gateway.PublicApi.Uploads;

/// <summary>Serves signed upload URLs. A valid one stands for its key, and the body becomes a call of <c>Add</c> by that key.</summary>
internal sealed class UploadEndpoint(ServiceClients peer, KeyRing keys, ApiMethod add)
{
    public const string Path = ApiJson.PathPrefix + "upload";

    /// <summary>The query parameter with the signed terms. <see cref="QuerySecrets"/> keeps it out of the logs.</summary>
    public const string SecretParameter = "secret";

    public Route[] Routes =>
    [
        new("POST", Path, Permission.Public, UploadAsync) { AllowsAnyOrigin = true },
        new("PUT", Path, Permission.Public, UploadAsync) { AllowsAnyOrigin = true },
        new("OPTIONS", Path, Permission.Public, SendPreflightAsync) { AllowsAnyOrigin = true },
    ];

    /// <summary>Returns null for a text that is no signed upload.</summary>
    public static SignedUpload? ParseSecret(string text)
    {
        try
        {
            return SignedUpload.Parser.ParseFrom(Base64Url.DecodeFromChars(text));
        }
        catch (Exception error) when (error is FormatException or InvalidProtocolBufferException)
        {
            return null;
        }
    }

    private static ValueTask SendPreflightAsync(RequestContext context)
    {
        var headers = context.ResponseHeaders;
        headers.AccessControlAllowOrigin = "*";
        headers.AccessControlAllowMethods = "POST, PUT";
        headers.AccessControlAllowHeaders = "*";
        headers.AccessControlMaxAge = "3600";
        context.SendEmpty(204, json: false);
        return ValueTask.CompletedTask;
    }

    private async ValueTask UploadAsync(RequestContext context)
    {
        // The page must be able to read errors too. No cookie or password of the browser counts here.
        context.ResponseHeaders.AccessControlAllowOrigin = "*";
        context.ResponseHeaders.AccessControlExposeHeaders = "Retry-After";
        if (!await keys.WaitUntilKnownAsync(context.Aborted))
            throw new LimitException(503, "this peer does not know the keys yet: try again later");
        if (await VerifyAsync(context) is not { } upload || keys.FindByHash(upload.KeyHash) is not { } grant)
        {
            await context.SendErrorAsync(401, "unauthorized: the upload URL is damaged or expired, or its key is gone. Get a new one");
            return;
        }

        if (AccessGate.Admit(context, grant, add.Permission) is { } denial)
        {
            await context.SendErrorAsync(denial.Status, denial.Message);
            return;
        }

        await context.WaitForRateAsync();

        // A visitor who knows the bytes of a pin must not be able to erase its labels, nor find out unasked that it exists.
        var options = AddOptions.Parser.ParseFrom(upload.Terms.Options);
        context.Features.Set(new Visitor(SeesExistingPins: options.Merge));
        options.Merge = true;

        // The body shows only the content of the files. Their names are counted where they have become blocks.
        context.Features.Set(new StoredBytesLimit(upload.Terms.MaxBytes, options.Pin?.CalculateSize() ?? 0));
        using var body = new UploadBodyReader(context, options, upload.Terms.MaxBytes);
        await JsonRoutes.InvokeAsync(context, add, body, bytesField: "", peer.Time);
    }

    private async Task<VerifiedUpload?> VerifyAsync(RequestContext context)
    {
        if (ParseSecret(context.Query.Get(SecretParameter)) is not { } signed)
            return null;
        try
        {
            return await peer.SendAsync(peer.Signing.VerifyUploadAsync, signed, context.Aborted);
        }
        catch (RpcException error) when (error.StatusCode == StatusCode.Unauthenticated)
        {
            return null;
        }
    }
}
