using Cluster.Contracts;
using Cluster.Contracts.V1;
using Grpc.Core;

namespace Cluster.Tracker.Services;

/// <summary>The contract <c>HeldCopyService</c>.</summary>
public sealed class HeldCopyApiService(PinTracker tracker) : HeldCopyService.HeldCopyServiceBase
{
    /// <inheritdoc/>
    public override Task<FindHeldCopyResponse> FindHeldCopy(FindHeldCopyRequest request, ServerCallContext context) =>
        Task.FromResult(tracker.Read(core => core.Checks.Shared.Find(request.Copy)) is { } held
            ? new FindHeldCopyResponse { Cid = held.Cid.ToByteString(), Direct = held.IsDirect }
            : new FindHeldCopyResponse());
}
