using System.Collections.ObjectModel;
using System.Text.Json;
using Cluster.Contracts.V1;
using Google.Protobuf;
using Grpc.Core;

namespace Cluster.Contracts;

/// <summary>Attaches an <see cref="ErrorCause"/> to the forms in which errors travel, and reads it from them.</summary>
public static class ErrorCauses
{
    /// <summary>The header with which a client of the HTTP APIs asks for causes. Other clients get the responses of v1.1.6.</summary>
    public const string RequestHeader = "X-Expects-Error-Cause";

    /// <summary>The header or trailer that names the cause of an error, in HTTP and between the services.</summary>
    public const string Header = "x-error-cause";

    /// <summary>The HTTP header that has the <see cref="IHasErrorCause.Facts"/> of an error, encoded like the query of a URL.</summary>
    public const string FactsHeader = "x-error-facts";

    // Holds an ItemError that has only facts.
    private const string FactsTrailer = "x-error-facts-bin";

    private static readonly Dictionary<string, ErrorCause> ByName =
        Enum.GetValues<ErrorCause>().ToDictionary(ToName, StringComparer.Ordinal);

    /// <summary>Returns the name under which a cause travels, such as NOT_PINNED; empty if there is no cause.</summary>
    public static string ToName(this ErrorCause cause) =>
        cause == ErrorCause.Unspecified ? "" : JsonNamingPolicy.SnakeCaseUpper.ConvertName(cause.ToString());

    /// <summary>Returns the cause of a name. The name of a newer peer may be unknown, and counts as no cause.</summary>
    public static ErrorCause Parse(string? name) => ByName.GetValueOrDefault(name ?? "");

    /// <summary>Returns the cause that came with an error. If none did, an older peer may have sent it, and the text decides.</summary>
    public static ErrorCause Resolve(string? name, string message) =>
        string.IsNullOrEmpty(name) ? OlderPeerErrors.Recognize(message) : Parse(name);

    /// <summary>Returns whether the caller may not do what it has asked for, which the HTTP APIs report with 403.</summary>
    public static bool IsDenial(this ErrorCause cause) => cause is ErrorCause.Forbidden or ErrorCause.QuotaExceeded or ErrorCause.CidDenied;

    /// <summary>Returns the cause of an exception, which may have come from another service.</summary>
    public static ErrorCause GetCause(this Exception error) => error switch
    {
        IHasErrorCause known => known.Cause,
        RpcException call => Resolve(call.Trailers.GetValue(Header), call.Status.Detail),
        _ => ErrorCause.Unspecified,
    };

    /// <summary>Returns the <see cref="IHasErrorCause.Facts"/> of an exception, which may have come from another service.</summary>
    public static IReadOnlyDictionary<string, string> GetFacts(this Exception error) => error switch
    {
        IHasErrorCause known => known.Facts,
        RpcException call when call.Trailers.GetValueBytes(FactsTrailer) is { } bytes => ItemError.Parser.ParseFrom(bytes).Facts,
        _ => ReadOnlyDictionary<string, string>.Empty,
    };

    /// <summary>Returns the cause of the error of one item of a batch.</summary>
    public static ErrorCause GetCause(this ItemError error) => Resolve(error.Cause, error.Message);

    /// <summary>Returns the exception with which a gRPC method sends this status and this cause.</summary>
    public static RpcException ToException(this Status status, ErrorCause cause) => CreateException(status, cause.ToName());

    /// <summary>Returns the exception that a single call would have thrown.</summary>
    public static RpcException ToException(this ItemError error) =>
        CreateException(new((StatusCode)error.Code, error.Message), error.Cause).WithFacts(error.Facts);

    /// <summary>Returns an exception that also sends <see cref="IHasErrorCause.Facts"/>.</summary>
    public static RpcException WithFacts(this RpcException error, IReadOnlyDictionary<string, string> facts) => facts.Count == 0
        ? error
        : new(error.Status, [.. error.Trailers, new(FactsTrailer, new ItemError { Facts = { facts.ToDictionary() } }.ToByteArray())]);

    /// <summary>Returns the error for one item of a batch.</summary>
    public static ItemError ToItemError(this RpcException error) =>
        new() { Code = (int)error.StatusCode, Message = error.Status.Detail, Cause = error.Trailers.GetValue(Header) ?? "" };

    private static RpcException CreateException(Status status, string cause) =>
        cause.Length == 0 ? new(status) : new(status, [new Metadata.Entry(Header, cause)]);
}
