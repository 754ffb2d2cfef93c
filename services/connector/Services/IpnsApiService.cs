using Cluster.Contracts;
using Cluster.Contracts.V1;
using Google.Protobuf;
using Grpc.Core;
using KuboRpc;

namespace Cluster.Connector.Services;

/// <summary>The contract <c>IpnsService</c>.</summary>
public sealed class IpnsApiService(KuboClient kubo, IHostApplicationLifetime application) : IpnsService.IpnsServiceBase
{
    /// <inheritdoc/>
    public override Task<PutNameRecordResponse> PutNameRecord(PutNameRecordRequest request, ServerCallContext context) =>
        GrpcErrors.MapAsync(context, application, async ended =>
        {
            await kubo.PutNameRecordAsync(request.Name, request.Record.Memory, ended);
            return new PutNameRecordResponse();
        });

    /// <inheritdoc/>
    public override Task<GetNameRecordResponse> GetNameRecord(GetNameRecordRequest request, ServerCallContext context) =>
        GrpcErrors.MapAsync(context, application, async ended =>
            new GetNameRecordResponse { Record = ByteString.CopyFrom(await kubo.GetNameRecordAsync(request.Name, ended)) });

    /// <inheritdoc/>
    public override Task<ResolveNameResponse> ResolveName(ResolveNameRequest request, ServerCallContext context) =>
        GrpcErrors.MapAsync(context, application, async ended =>
            new ResolveNameResponse { Cid = (await kubo.ResolveFreshAsync(request.Path, ended)).Cid.ToByteString() });
}
