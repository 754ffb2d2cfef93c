using System.Text.RegularExpressions;
using Cluster.Contracts;
using Cluster.Model;

namespace Cluster.Ctl.Output;

/// <summary>Explains failed requests to people. The errors keep the wording of v1.1.6, because scripts and clients compare it.</summary>
internal static partial class PeerErrors
{
    private const string NotRestApi = "This is not the REST API of a peer. Its port is 9094 by default; check --host.";
    private const string NoAnswer = "Check that --host names the REST API of a peer (port 9094 by default), and whether it needs --https.";
    private const string CheckOption = "Check the value of the option; \"add --help\" lists the valid ones.";

    // The first entry whose text occurs in the message applies.
    private static readonly (string Text, string Advice)[] WithoutResponse =
    [
        ("\": Get \"", "The URL to add could not be downloaded. Check it, or download the file yourself and add that."),
        ("got non-2XX", "The URL to add could not be downloaded. Check it, or download the file yourself and add that."),
        ("HTTP response to HTTPS client", "The peer does not use TLS. Leave --https out; with credentials, add --force-http."),
        ("failed to verify certificate", "Use the name in the peer's certificate for --host, or add --no-check-certificate."),
        ("deadline exceeded", "The request took longer than --timeout allows. It may still have had its effect."),
        ("failed to negotiate", "Check the peer ID in --host and --secret, and that the API has a libp2p_listen_multiaddress."),
        ("dial", "No peer is running at that address. Start it with \"ipfs-cluster-service daemon\", or name another one with --host."),
    ];

    private static readonly (string Text, string Advice)[] FromPeer =
    [
        ("404 page not found", NotRestApi),
        ("invalid character '<'", NotRestApi),
        ("not part of the pinset", "\"pin ls\" lists the pins, and \"pin ls --removed\" those that were unpinned."),
        (ErrorWording.NotEnoughPeers, "Ask for fewer copies with --rmin, or add a peer. \"peers ls\" shows which are offline or full."),
        ("replication_factor_m", "Give --rmin from 1 to the value of --rmax, or -1 for both."),
        ("ExpireAt set before", "--expire-in needs a time in the future, such as 72h."),
        ("cannot remove peers", "In CRDT mode, run \"peers drain NAME --wait\" and then stop the peer."),
        ("already pinned in recursive mode", "To keep only the root block, remove the pin first with \"pin rm\"."),
        ("no link named", "The directory has no entry with that name. Check the path; upper and lower case differ."),
        ("chunker", CheckOption),
        ("hash function", CheckOption),
        ("CID Version", CheckOption),
        ("format parameter", CheckOption),
        ("layout parameter", CheckOption),
        ("unexpected EOF", "The data ended too early. With --format car, check that the file is a CAR and is complete."),
        ("this is a directory", "\"get\" saves a directory, and \"cat CID/NAME\" prints a file in it."),
        ("expected CAR file", "--format car takes one CAR file. To upload a directory, leave the option out."),
        ("unknown field", "The peer is older than this program. Upgrade it, or use --host with an upgraded peer."),
        ("connection refused", "The peer cannot reach its IPFS daemon. Run \"ipfs-cluster-service doctor\" on its machine."),
    ];

    /// <summary>Returns the message on one line, without the request that it quotes.</summary>
    public static string Describe(ApiError error) =>
        ErrorWording.Simplify(Request().Replace(error.Message, "")).ReplaceLineEndings(" ").Trim() is { Length: > 0 } text
            ? text
            : "the request failed";

    /// <summary>Returns what to do about an error; null if its message says all that is known.</summary>
    public static string? Advise(ApiError error) => error switch
    {
        { Code: 0, Message: "" } => NotRestApi,
        { Code: 0 } => Find(WithoutResponse, error) ?? NoAnswer,
        { Code: 401 } => "Log in with a valid key (--key or CLUSTER_API_KEY), or with a password (--basic-auth USER:PASSWORD).",
        { Code: 403 } when error.Message.Contains("has denied the CID", StringComparison.Ordinal) =>
            "An administrator sees the reason with \"deny ls\", and can allow the CID again with \"deny rm\".",
        { Code: 403 } => "\"users ls --me\" shows your role and limits. An administrator can change them with \"users set\".",
        _ => Find(FromPeer, error),
    };

    private static string? Find((string Text, string Advice)[] known, ApiError error) =>
        Array.Find(known, entry => error.Message.Contains(entry.Text, StringComparison.OrdinalIgnoreCase)).Advice;

    [GeneratedRegex("""^(?:(?:Get|Post|Delete) "[^"]*": |IPFS error \(\S*\)\. Code: \d+\. Message: )""")]
    private static partial Regex Request();
}
