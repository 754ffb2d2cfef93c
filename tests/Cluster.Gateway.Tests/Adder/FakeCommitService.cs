using Cluster.Contracts.V1;
using Cluster.Gateway.Tests.Rest;
using Grpc.Core;

namespace Cluster.Gateway.Tests.Adder;

/// <summary>The commits that do not travel in a batch.</summary>
internal sealed class FakeCommitService(FakeCluster cluster) : CommitService.CommitServiceBase
{
    public override Task<CommitResponse> Commit(CommitRequest request, ServerCallContext context) =>
        Task.FromResult(cluster.Commit(request));

    public override Task<AwaitCopiesResponse> AwaitCopies(AwaitCopiesRequest request, ServerCallContext context) =>
        Task.FromResult(cluster.AwaitCopies!(request));
}
