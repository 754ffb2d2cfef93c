using System.Buffers;
using System.Globalization;
using System.Text;
using System.Text.Encodings.Web;
using System.Text.Json;
using Cluster.Contracts;
using Cluster.Gateway.Http;
using Cluster.Gateway.PublicApi.Uploads;
using Cluster.Hosting.PublicApi;
using Grpc.Core;

namespace Cluster.Gateway.PublicApi;

/// <summary>Sends errors as JSON with the fields of the REST API's errors, status and details; or as a gRPC status.</summary>
internal sealed class PublicApiErrors(bool isGrpc) : ApiErrors
{
    public static void Write(IBufferWriter<byte> output, int status, RpcException error)
    {
        // People read these texts in a terminal, and they often have quotes.
        using var json = new Utf8JsonWriter(output, new() { Encoder = JavaScriptEncoder.UnsafeRelaxedJsonEscaping });
        json.WriteStartObject();
        json.WriteNumber("code", status);
        json.WriteString("status", ApiStatus.GetName(error.StatusCode));
        json.WriteString("message", error.Status.Detail);
        json.WriteStartArray("details");
        foreach (var detail in Google.Rpc.Status.Parser.ParseFrom(GetDetails(error)).Details)
            json.WriteRawValue(ApiJson.Formatter.Format(detail));
        json.WriteEndArray();
        json.WriteEndObject();
    }

    public override (int Status, string Message)? Map(Exception exception) =>
        exception is RpcException error && ApiStatus.WithDetails(error).Status is var status
            ? (ApiStatus.ToHttp(status.StatusCode), status.Detail)
            : null;

    public override void Write(IBufferWriter<byte> output, int status, string message) =>
        Write(output, status, message, ErrorCause.Unspecified);

    public override void Write(IBufferWriter<byte> output, int status, string message, ErrorCause cause) =>
        Write(output, status, ApiStatus.FromHttp(status, message, cause));

    public override int ChooseStatus(RequestContext context, int status) =>
        TusEndpoint.IsTus(context) ? TusStatus.Choose(TusEndpoint.GetMethod(context), status, context.HasOpenedBody) : status;

    public override bool TrySendAsHeaders(RequestContext context, int status, string message)
    {
        if (!isGrpc)
            return false;
        var error = ApiStatus.FromHttp(status, message, context.Cause);
        var headers = context.ResponseHeaders;
        headers.ContentType = "application/grpc";
        headers.GrpcStatus = ((int)error.StatusCode).ToString(CultureInfo.InvariantCulture);
        headers.GrpcMessage = EncodeMessage(error.Status.Detail);
        headers[ApiStatus.DetailsTrailer] = Convert.ToBase64String(GetDetails(error));
        return true;
    }

    /// <summary>Escapes only what the gRPC protocol requires, because Node's library does not decode escaped punctuation.</summary>
    internal static string EncodeMessage(string text) => string.Concat(
        Encoding.UTF8.GetBytes(text).Select(static value => value is >= 0x20 and < 0x7f and not 0x25 ? $"{(char)value}" : $"%{value:X2}"));

    private static byte[] GetDetails(RpcException error) => ApiStatus.WithDetails(error).Trailers.GetValueBytes(ApiStatus.DetailsTrailer)!;
}
