using Cluster.Contracts;
using Google.Protobuf;
using Grpc.Core;
using Ipld;
using Libp2p;
using Libp2p.Ipns;
using V1 = Cluster.Contracts.V1;

namespace Cluster.Consensus.Tests.Names;

/// <summary>The routing of an IPFS daemon.</summary>
internal sealed class FakeIpnsService : V1.IpnsService.IpnsServiceClient
{
    public List<IpnsRecord> Handed { get; } = [];

    /// <summary>The answer to the look-up of any record.</summary>
    public ReadOnlyMemory<byte> Found { get; set; }

    /// <summary>The answer to the look-up of any DNSLink name.</summary>
    public Cid Linked { get; set; }

    public bool IsDown { get; set; }

    public override AsyncUnaryCall<V1.PutNameRecordResponse> PutNameRecordAsync(V1.PutNameRecordRequest request, CallOptions options)
    {
        Assert.True(IpnsRecord.TryRead(PeerId.Parse(request.Name), request.Record.Span, out var record, out var error), error);
        if (!IsDown)
            Handed.Add(record);
        return Answer(new V1.PutNameRecordResponse());
    }

    public override AsyncUnaryCall<V1.GetNameRecordResponse> GetNameRecordAsync(V1.GetNameRecordRequest request, CallOptions options) =>
        Answer(new V1.GetNameRecordResponse { Record = ByteString.CopyFrom(Found.Span) });

    public override AsyncUnaryCall<V1.ResolveNameResponse> ResolveNameAsync(V1.ResolveNameRequest request, CallOptions options) =>
        Answer(new V1.ResolveNameResponse
        {
            Cid = (request.Path.Split('/') is ["", "ipfs", var cid] ? Cid.Parse(cid) : Linked).ToByteString(),
        });

    private AsyncUnaryCall<T> Answer<T>(T response) => new(
        IsDown ? Task.FromException<T>(new RpcException(new(StatusCode.Unavailable, "connection refused"))) : Task.FromResult(response),
        Task.FromResult(new Metadata()),
        () => Grpc.Core.Status.DefaultSuccess,
        () => [],
        () => { });
}
