using Cluster.Contracts.V1;
using Google.Protobuf;
using Grpc.Core;

namespace Cluster.Hosting;

/// <summary>The gRPC metadata that carries the <see cref="Caller"/> of a call that is not batched.</summary>
public static class CallerHeader
{
    // Binary, because names of users need not be ASCII.
    private const string Name = "caller-bin";

    /// <summary>Creates the header.</summary>
    public static Metadata.Entry Create(Caller caller) => new(Name, caller.ToByteArray());

    /// <summary>Returns the caller of a call; null if it has none.</summary>
    /// <exception cref="RpcException">The header is malformed (INVALID_ARGUMENT).</exception>
    public static Caller? Read(Metadata headers)
    {
        try
        {
            return headers.GetValueBytes(Name) is { } bytes ? Caller.Parser.ParseFrom(bytes) : null;
        }
        catch (InvalidProtocolBufferException error)
        {
            throw new RpcException(new Status(StatusCode.InvalidArgument, $"{Name} is not an ipfscluster.v1.Caller: {error.Message}"));
        }
    }
}
