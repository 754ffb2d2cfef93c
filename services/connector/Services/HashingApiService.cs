using Cluster.Connector.Healing;
using Cluster.Contracts.V1;
using Grpc.Core;

namespace Cluster.Connector.Services;

/// <summary>The contract <c>HashingService</c>.</summary>
public sealed class HashingApiService(ContentVerifier verifier) : HashingService.HashingServiceBase
{
    /// <inheritdoc/>
    public override Task<GetHashedBytesResponse> GetHashedBytes(GetHashedBytesRequest request, ServerCallContext context) =>
        Task.FromResult(new GetHashedBytesResponse { Bytes = verifier.UnthrottledBytes });
}
