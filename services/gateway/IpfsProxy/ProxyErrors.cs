using System.Buffers;
using Cluster.Contracts;
using Cluster.Gateway.Http;
using Cluster.Gateway.Rest;
using Grpc.Core;

namespace Cluster.Gateway.IpfsProxy;

/// <summary>The errors of the IPFS proxy, in the form of the IPFS daemon's.</summary>
internal sealed class ProxyErrors : ApiErrors
{
    public override (int Status, string Message)? Map(Exception exception) => exception switch
    {
        ProxyException error => (error.Status, error.Message),
        RpcException error => (error.GetCause().IsDenial() ? 403 : 500, RestErrors.MessageFor(error)),
        _ => null,
    };

    public override void Write(IBufferWriter<byte> output, int status, string message) =>
        ProxyResponses.WriteError(output, status, message);

    /// <summary>Sends the error of a command without a line end, as v1.1.6 does.</summary>
    public override ValueTask SendAsync(RequestContext context, int status, string message) =>
        ProxyResponses.SendErrorAsync(context, status, message);
}
