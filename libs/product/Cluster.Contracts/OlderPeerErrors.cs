using System.Text.RegularExpressions;

namespace Cluster.Contracts;

/// <summary>
/// Reads the error texts of IPFS Cluster v1.1.6, which sends no cause. The statuses of copies and peers have none either, because they
/// travel in the format of v1.1.6. No other code may match these texts. They are copies on purpose: older peers keep their wording when
/// ours changes.
/// </summary>
public static partial class OlderPeerErrors
{
    // These decide HTTP statuses. They count only at the start, because the rest of a message may quote a user's text.
    private static readonly (string Start, ErrorCause Cause)[] Starts =
    [
        ("forbidden: an administrator has denied the CID", ErrorCause.CidDenied),
        ("forbidden: ", ErrorCause.Forbidden),
        ("quota exceeded: ", ErrorCause.QuotaExceeded),
        ("too many requests: ", ErrorCause.RateLimited),
        ("pin is not part of the pinset", ErrorCause.NotPinned),
        ("not enough peers", ErrorCause.NotEnoughPeers),
        ("cluster.replication_factor_m", ErrorCause.InvalidReplication),
        ("pin.ExpireAt set before", ErrorCause.ExpiryInPast),
        ("cannot repin a CID which is already pinned in recursive mode", ErrorCause.PinnedRecursively),
        ("crdt consensus component cannot remove peers", ErrorCause.PeerNotRemovable),
        ("rpc: can't find", ErrorCause.UnknownMethod),
        ("this is a directory", ErrorCause.IsDirectory),
        ("expected CAR file", ErrorCause.NotACarFile),
        ("unexpected EOF", ErrorCause.UploadTruncated),
        ("multipart: NextPart: EOF", ErrorCause.UploadTruncated),
        ("empty car, no roots", ErrorCause.CarWithoutRoot),
        ("unrecognized chunker", ErrorCause.InvalidAddOption),
        ("incorrect chunker", ErrorCause.InvalidAddOption),
        ("chunker ", ErrorCause.InvalidAddOption),
        ("hash function name", ErrorCause.InvalidAddOption),
        ("bad CID Version", ErrorCause.InvalidAddOption),
        ("format parameter", ErrorCause.InvalidAddOption),
        ("layout parameter", ErrorCause.InvalidAddOption),
    ];

    // Older peers put other text before these, such as the request to their IPFS daemon. The first match counts.
    private static readonly (string Part, ErrorCause Cause)[] Parts =
    [
        ("no link named", ErrorCause.PathNotFound),
        (" is full: its IPFS daemon uses ", ErrorCause.PeerFull),
        (" is damaged, and is not fully healed: ", ErrorCause.CopyNotHealed),
        ("failed to dial", ErrorCause.PeerUnreachable),
        ("failed to find any peer in table", ErrorCause.PeerUnreachable),
    ];

    // These have their meaning only in the status of a copy.
    private static readonly (string Part, ErrorCause Cause)[] PartsOfStatuses =
    [
        ("no space left", ErrorCause.DiskFull),
        ("context canceled", ErrorCause.FetchStalled),
        ("no decoder", ErrorCause.UnsupportedFormat),
        ("unrecognized object type", ErrorCause.UnsupportedFormat),
        ("could not choose a decoder", ErrorCause.UnsupportedFormat),
        ("should be pinned but it is not", ErrorCause.CopyLost),
    ];

    private static readonly string[] FullDisk = ["no space left on device", "disk quota exceeded", "not enough space", "ENOSPC"];

    /// <summary>Returns the cause for which a destination has failed an upload. v1.1.6 sends none for that.</summary>
    public static ErrorCause RecognizeUpload(string error) =>
        Array.Exists(FullDisk, part => error.Contains(part, StringComparison.OrdinalIgnoreCase)) ? ErrorCause.DiskFull : Recognize(error);

    /// <summary>Returns the cause of the error of a request.</summary>
    public static ErrorCause Recognize(string message)
    {
        if (Array.Find(Starts, known => message.StartsWith(known.Start, StringComparison.Ordinal)) is { Start: not null } start)
            return start.Cause;
        return Find(Parts, message) ?? (IsRefusedByDaemon(message) ? ErrorCause.IpfsUnreachable : ErrorCause.Unspecified);
    }

    /// <summary>Returns the cause of the error in the status of a copy or a peer.</summary>
    public static ErrorCause RecognizeStatus(string error) =>
        Recognize(error) is var cause and not ErrorCause.Unspecified ? cause : Find(PartsOfStatuses, error) ?? ErrorCause.Unspecified;

    /// <summary>Returns whether the message of a 404 says that the peer has no such route.</summary>
    public static bool IsUnknownRoute(string message) => message == "not found";

    /// <summary>Removes the quoted HTTP request with which the errors of Go's clients begin.</summary>
    public static string RemoveRequest(string message) => Request().Replace(message, "");

    /// <summary>Replaces the allocator's sentences, given the number of missing copies and that of the available peers.</summary>
    internal static string ReplaceAllocation(string message, Func<string, string, string> describe) =>
        Allocation().Replace(message, match => describe(match.Groups["needed"].Value, match.Groups["available"].Value));

    /// <summary>Replaces a failed dial with its line for each address. A sentence after those names a wrong setting, and is kept.</summary>
    internal static string ReplaceFailedDial(string message, string replacement) =>
        FailedDial().Replace(message, match => match.Groups["more"].Success ? replacement + ". " : replacement);

    private static ErrorCause? Find((string Part, ErrorCause Cause)[] parts, string message) =>
        Array.Find(parts, known => message.Contains(known.Part, StringComparison.Ordinal)) is { Part: not null } part ? part.Cause : null;

    private static bool IsRefusedByDaemon(string message) =>
        message.Contains("/api/v0/", StringComparison.Ordinal) && message.Contains("connection refused", StringComparison.Ordinal);

    [GeneratedRegex(@"not enough peers to allocate CID\. Needed at least: (?<needed>\d+)\. Wanted at most: \d+\. "
        + @"Available candidates: (?<available>\d+)\. See logs for more info\.")]
    private static partial Regex Allocation();

    [GeneratedRegex(@"(failed to dial: failed to dial \w+: .*(\n  \* .*)*|failed to find any peer in table)(?<more>\n)?")]
    private static partial Regex FailedDial();

    [GeneratedRegex("""^(?:(?:Get|Post|Delete) "[^"]*": |IPFS error \(\S*\)\. Code: \d+\. Message: )""")]
    private static partial Regex Request();
}
