using System.Text.Json;
using Cluster.Contracts;
using Cluster.Hosting.Clients;
using Google.Protobuf;
using Google.Protobuf.WellKnownTypes;
using Google.Rpc;
using Grpc.Core;
using PinError = Cluster.Contracts.Api.V1.PinError;

namespace Cluster.Hosting.PublicApi;

/// <summary>The errors of the public API: a status code, a text for people, and details for programs.</summary>
public static class ApiStatus
{
    /// <summary>The trailer that holds a <c>google.rpc.Status</c>.</summary>
    public const string DetailsTrailer = "grpc-status-details-bin";

    // Clients accept 8 KB of trailers, which hold the text up to three times, encoded.
    private const int MaxMessageLength = 400;

    /// <summary>Creates an error. The reason in its <c>ErrorInfo</c> is the name of the cause, or else that of the code.</summary>
    public static RpcException Create(StatusCode code, ErrorCause cause, string message, params IMessage[] details) =>
        Build(code, cause, message, [], details);

    /// <summary>Creates the error for a wrong field of a request.</summary>
    public static RpcException InvalidArgument(string field, string description, ErrorCause cause = ErrorCause.Unspecified)
    {
        var violation = new BadRequest.Types.FieldViolation { Field = Shorten(field), Description = Shorten(description) };
        var details = new BadRequest { FieldViolations = { violation } };
        return Create(StatusCode.InvalidArgument, cause, $"{field}: {description}", details);
    }

    /// <summary>Creates the error for a page token that no page has returned.</summary>
    public static RpcException InvalidPageToken() => InvalidArgument("page_token", "expected next_page_token of the previous page");

    /// <summary>Gives the error of another service its details.</summary>
    public static RpcException WithDetails(RpcException error)
    {
        // The trailers of a relayed error also have the HTTP headers of the other service.
        if (error.Trailers.Get(DetailsTrailer) is { } details)
            return new RpcException(error.Status, [details, new(ErrorCauses.Header, GetReason(error))]);
        var cause = error.GetCause();
        if (!ServiceErrors.IsConnectionError(error))
            return Build(error.StatusCode, cause, ErrorWording.Simplify(cause, ServiceErrors.Describe(error)), error.GetFacts(), []);
        var retry = new RetryInfo { RetryDelay = new Duration { Seconds = 1 } };
        return Create(StatusCode.Unavailable, ErrorCause.ServiceRestarting, ServiceErrors.Describe(error), retry);
    }

    /// <summary>Returns the error of one item of a batch.</summary>
    public static PinError ToPinError(RpcException error)
    {
        var facts = error.GetFacts().ToDictionary();
        error = WithDetails(error);
        return new() { Status = GetName(error.StatusCode), Message = error.Status.Detail, Reason = GetReason(error), Metadata = { facts } };
    }

    /// <summary>Returns the reason of an error that has details.</summary>
    public static string GetReason(RpcException error) => error.Trailers.GetValue(ErrorCauses.Header)!;

    /// <summary>Converts an error of the HTTP server, such as a failed authentication.</summary>
    public static RpcException FromHttp(int status, string message, ErrorCause cause = ErrorCause.Unspecified)
    {
        var code = status switch
        {
            400 or 415 => StatusCode.InvalidArgument,
            401 => StatusCode.Unauthenticated,
            403 or 421 => StatusCode.PermissionDenied,
            404 or 405 or 501 => StatusCode.Unimplemented,
            413 or 429 => StatusCode.ResourceExhausted,
            502 or 503 => StatusCode.Unavailable,
            408 or 504 => StatusCode.DeadlineExceeded,
            _ => StatusCode.Internal,
        };
        return Create(code, status == 413 ? ErrorCause.RequestTooLarge : cause, message);
    }

    /// <summary>Returns the HTTP status of an error. A request that is too large must not get 429, which invites a retry.</summary>
    public static int ToHttp(RpcException error) => error.GetCause() == ErrorCause.RequestTooLarge ? 413 : ToHttp(error.StatusCode);

    public static int ToHttp(StatusCode code) => code switch
    {
        StatusCode.InvalidArgument or StatusCode.FailedPrecondition or StatusCode.OutOfRange => 400,
        StatusCode.Unauthenticated => 401,
        StatusCode.PermissionDenied => 403,
        StatusCode.NotFound => 404,
        StatusCode.AlreadyExists or StatusCode.Aborted => 409,
        StatusCode.ResourceExhausted => 429,
        StatusCode.Cancelled => 499,
        StatusCode.Unimplemented => 501,
        StatusCode.Unavailable => 503,
        StatusCode.DeadlineExceeded => 504,
        _ => 500,
    };

    /// <summary>Returns the name that gRPC gives a code, such as NOT_FOUND.</summary>
    public static string GetName(StatusCode code) => JsonNamingPolicy.SnakeCaseUpper.ConvertName(code.ToString());

    private static RpcException Build(
        StatusCode code, ErrorCause cause, string message, IEnumerable<KeyValuePair<string, string>> facts, IMessage[] details)
    {
        var reason = cause == ErrorCause.Unspecified ? GetName(code) : cause.ToName();
        var metadata = facts.ToDictionary(static fact => fact.Key, static fact => Shorten(fact.Value));
        var status = new Google.Rpc.Status { Code = (int)code, Message = Shorten(message) };
        status.Details.Add(Any.Pack(new ErrorInfo { Reason = reason, Domain = "ipfscluster", Metadata = { metadata } }));
        status.Details.AddRange(details.Select(detail => Any.Pack(detail)));
        return new RpcException(new(code, status.Message), [new(DetailsTrailer, status.ToByteArray()), new(ErrorCauses.Header, reason)]);
    }

    private static string Shorten(string text) =>
        text.Length <= MaxMessageLength ? text : string.Concat(text.EnumerateRunes().Take(MaxMessageLength)) + "...";
}
