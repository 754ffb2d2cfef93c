using Cluster.Contracts.V1;
using Cluster.Pinset;
using Grpc.Core;

namespace Cluster.Consensus.Links;

/// <summary>The contract <c>ipfscluster.v1.SigningService</c>.</summary>
public sealed class SigningApiService(UrlSigner signer, PinStore state, TimeProvider timeProvider) : SigningService.SigningServiceBase
{
    public override Task<SignedUpload> SignUpload(UploadTerms request, ServerCallContext context)
    {
        var keyId = context.GetCaller()?.KeyId;
        var key = state.Access.Current.FindKey(keyId ?? "") ?? throw new RpcException(new(
            StatusCode.FailedPrecondition,
            "an upload URL belongs to a key and ends with it, so request it with a key: see 'users add' and 'keys create'"));
        return Task.FromResult(signer.Sign(request, key));
    }

    public override Task<VerifiedUpload> VerifyUpload(SignedUpload request, ServerCallContext context) => Task.FromResult(
        signer.Verify(request, state.Access.Current.FindKey(request.KeyId) is { } key ? [key] : [], timeProvider.GetUtcNow())
        ?? throw new RpcException(new(StatusCode.Unauthenticated, "the upload URL is not valid")));
}
