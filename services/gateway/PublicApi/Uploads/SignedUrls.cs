using System.Buffers.Text;
using Cluster.Contracts.V1;
using Cluster.Gateway.Access;
using Cluster.Gateway.Clients;
using Cluster.Gateway.Http;
using Google.Protobuf;
using Grpc.Core;
using Microsoft.AspNetCore.Http;

namespace Cluster.Gateway.PublicApi.Uploads;

/// <summary>Makes and checks the secrets of upload URLs. A valid one stands for the key that has asked for it.</summary>
internal sealed class SignedUrls(ServiceClients peer, KeyRing keys)
{
    /// <summary>Returns the query of a URL with these terms, for the key of the current caller.</summary>
    public async Task<string> SignAsync(UploadTerms terms, CancellationToken cancellationToken)
    {
        var signed = await peer.SendAsync(peer.Signing.SignUploadAsync, terms, cancellationToken);
        return $"?{UploadEndpoint.SecretParameter}={Base64Url.EncodeToString(signed.ToByteArray())}";
    }

    /// <summary>Runs a handler as the key of the request's URL, or sends the refusal.</summary>
    /// <param name="context">The request.</param>
    /// <param name="upload">The resumable upload that the request continues; empty if it begins an upload.</param>
    /// <param name="work">The handler, which gets the terms of the URL.</param>
    public async ValueTask RunAsync(RequestContext context, string upload, Func<UploadTerms, ValueTask> work)
    {
        // The page must be able to read errors too. No cookie or password of the browser counts here.
        context.ResponseHeaders.AccessControlAllowOrigin = "*";
        context.ResponseHeaders.Append("Access-Control-Expose-Headers", "Retry-After");
        if (!await keys.WaitUntilKnownAsync(context.Aborted))
            throw new LimitException(503, "this peer does not know the keys yet: try again later");
        if (await VerifyAsync(context) is not { } verified || verified.Terms.Upload != upload
            || keys.FindByHash(verified.KeyHash) is not { } grant)
        {
            await context.SendErrorAsync(401, "unauthorized: the upload URL is damaged or expired, or its key is gone. Get a new one");
            return;
        }

        if (AccessGate.Admit(context, grant, Permission.WritePins) is { } denial)
        {
            await context.SendErrorAsync(denial.Status, denial.Message);
            return;
        }

        await context.WaitForRateAsync();
        await work(verified.Terms);
    }

    private async Task<VerifiedUpload?> VerifyAsync(RequestContext context)
    {
        if (UploadEndpoint.ParseSecret(context.Query.Get(UploadEndpoint.SecretParameter)) is not { } signed)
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
