using System.Buffers.Text;
using Cluster.Contracts;
using Cluster.Contracts.V1;
using Cluster.Gateway.Access;
using Cluster.Gateway.Adder;
using Cluster.Gateway.Clients;
using Cluster.Gateway.Http;
using Google.Protobuf;
using AddOptions = Cluster.Contracts.Api.V1.AddOptions;

namespace Cluster.Gateway.PublicApi.Uploads;

/// <summary>Serves signed upload URLs. A valid one stands for its key, and the body becomes a call of <c>Add</c> by that key.</summary>
internal sealed class UploadEndpoint(ServiceClients peer, SignedUrls urls, TusEndpoint tus, ApiMethod add)
{
    public const string Path = ApiJson.PathPrefix + "upload";

    /// <summary>The query parameter with the signed terms. <see cref="QuerySecrets"/> keeps it out of the logs.</summary>
    public const string SecretParameter = "secret";

    public Route[] Routes =>
    [
        new("POST", Path, Permission.Public, UploadAsync) { AllowsAnyOrigin = true, AllowsFinalSlash = true },
        new("PUT", Path, Permission.Public, UploadAsync) { AllowsAnyOrigin = true, AllowsFinalSlash = true },
        new("OPTIONS", Path, Permission.Public, TusEndpoint.SendOptionsAsync) { AllowsAnyOrigin = true, AllowsFinalSlash = true },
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

    private ValueTask UploadAsync(RequestContext context) => TusEndpoint.IsPartial(context)
        ? tus.CreateSignedAsync(context)
        : urls.RunAsync(context, upload: "", terms => AddAsync(context, terms));

    private async ValueTask AddAsync(RequestContext context, UploadTerms terms)
    {
        if (!terms.File.IsEmpty)
        {
            await context.SendErrorAsync(400, "this URL puts a file into a folder, which only a tus client can do");
            return;
        }

        // A visitor who knows the bytes of a pin must not be able to erase its labels, nor find out unasked that it exists.
        var options = AddOptions.Parser.ParseFrom(terms.Options);
        context.Features.Set(new Visitor(SeesExistingPins: options.Merge));
        options.Merge = true;

        // The body shows only the content of the files. Their names are counted where they have become blocks.
        context.Features.Set(new StoredBytesLimit(terms.MaxBytes, options.Pin?.CalculateSize() ?? 0));
        using var body = new UploadBodyReader(context, options, terms.MaxBytes);
        await JsonRoutes.InvokeAsync(context, add, body, bytesField: "", peer.Time);
    }
}
