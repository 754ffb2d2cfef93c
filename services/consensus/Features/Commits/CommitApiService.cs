using Grpc.Core;
using V1 = Cluster.Contracts.V1;

namespace Cluster.Consensus.Commits;

/// <summary>The contract <c>CommitService</c>.</summary>
internal sealed class CommitApiService(ContentCommitter committer, UploadConfirmer confirmer) : V1.CommitService.CommitServiceBase
{
    public override Task<V1.CommitResponse> Commit(V1.CommitRequest request, ServerCallContext context) =>
        committer.CommitAsync(context.GetScope(), request, context.CancellationToken);

    public override Task<V1.AwaitCopiesResponse> AwaitCopies(V1.AwaitCopiesRequest request, ServerCallContext context) =>
        confirmer.ConfirmAsync(context.GetScope(), request, context.CancellationToken);
}
