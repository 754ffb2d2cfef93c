using Cluster.Contracts.V1;
using Grpc.Core;

namespace Cluster.Gateway.Tests.Adder;

/// <summary>Confirms every upload, and finds no record that differs from the submitted pin.</summary>
internal sealed class FakeDeltaService : DeltaService.DeltaServiceBase
{
    public override Task<RecordedPins> GetRecordedPins(RecordedPinsRequest request, ServerCallContext context) =>
        Task.FromResult(new RecordedPins());

    public override Task<Empty> ExpeditePins(ExpeditePinsRequest request, ServerCallContext context) => Task.FromResult(new Empty());

    public override Task<ConfirmUploadResponse> ConfirmUpload(ConfirmUploadRequest request, ServerCallContext context) =>
        Task.FromResult(new ConfirmUploadResponse { HasSecondCopy = request.Candidates.Count > 1 });
}
