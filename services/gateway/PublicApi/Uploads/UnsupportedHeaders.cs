using Microsoft.AspNetCore.Http;

namespace Cluster.Gateway.PublicApi.Uploads;

/// <summary>
/// The headers that change the meaning of an upload's request in ways that the peer does not support. Clients send them without asking, and
/// ignoring one would store a part of a file as if it were all of it. No I/O.
/// </summary>
internal static class UnsupportedHeaders
{
    private const string UseTus = "uploads by the IETF draft are not supported: set the client's option protocol to tus-v1";

    private static readonly (string Header, string Reason)[] Refusals =
    [
        ("Upload-Concat", "a file cannot be sent in parallel parts: turn off the client's option parallelUploads"),
        ("Upload-Defer-Length", "the length must be known at the start: turn off the client's option uploadLengthDeferred"),
        ("Upload-Checksum", "checksums are not supported: turn off the client's option, such as upload_checksum, and compare the CID"),
        ("Upload-Draft-Interop-Version", UseTus),
        ("Upload-Complete", UseTus),
        ("Upload-Incomplete", UseTus),
        ("Content-Range", "a file cannot be sent in ranges: turn off the client's chunks, or use a tus client"),
    ];

    /// <summary>Returns the first such header with advice for the client; null if there is none.</summary>
    public static (string Header, string Reason)? Find(IHeaderDictionary request) =>
        Array.FindIndex(Refusals, refusal => request.ContainsKey(refusal.Header)) is >= 0 and var index ? Refusals[index] : null;
}
