using System.Buffers;
using System.Text.Json;
using Cluster.Gateway.Http;
using Grpc.Core;
using Ipld;

namespace Cluster.Gateway.Content;

/// <summary>The errors of the content gateway: plain text that no cache keeps.</summary>
internal sealed class ContentErrors : ApiErrors
{
    public override (int Status, string Message)? Map(Exception exception) => exception switch
    {
        ContentException error => (error.Status, error.Message),
        LimitException error => (error.Status, error.Message),
        InvalidDataException or IpldDecodeException => (500, $"the content is malformed: {exception.Message}"),

        // The text of a failed connection names paths of this machine.
        RpcException { Status: { DebugException: null, Detail: { Length: > 0 } detail } } => (503, $"{detail}: try again later"),
        RpcException => (503, "this peer cannot look up pins at the moment: try again later"),
        _ => null,
    };

    public override void Write(IBufferWriter<byte> output, int status, string message)
    {
        using var json = new Utf8JsonWriter(output);
        json.WriteStringValue(message);
    }

    public override ValueTask SendAsync(RequestContext context, int status, string message)
    {
        context.ResponseHeaders.CacheControl = "no-store";
        context.ResponseHeaders.XContentTypeOptions = "nosniff";
        return context.AnswerTextAsync(status, "text/plain; charset=utf-8", message + "\n");
    }
}
