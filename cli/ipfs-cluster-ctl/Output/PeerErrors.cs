using Cluster.Contracts;
using Cluster.RestClient;

namespace Cluster.Ctl.Output;

/// <summary>Explains failed requests to people. The errors keep the wording of v1.1.6, because scripts and clients compare it.</summary>
internal static class PeerErrors
{
    public const string UnknownHostAdvice = "Check the spelling of the host name, and that this machine can reach its DNS server.";

    /// <summary>Returns the message on one line, without the request that it quotes.</summary>
    public static string Describe(ClusterApiException error) => Describe(error.Cause, error.Error.Message);

    /// <summary>Returns the same for the error in the status of a copy or a peer.</summary>
    public static string Describe(string error) => Describe(OlderPeerErrors.Recognize(error), error);

    /// <summary>Returns what to do about an error; null if its message says all that is known.</summary>
    public static string? Advise(ClusterApiException error) => Advise(error.Failure) ?? Advise(error.Cause) ?? Advise(error.Error.Code);

    private static string Describe(ErrorCause cause, string message) =>
        ErrorWording.Simplify(cause, OlderPeerErrors.RemoveRequest(message)).ReplaceLineEndings(" ").Trim() is { Length: > 0 } text
            ? text
            : "the request failed";

    private static string? Advise(RequestFailure failure) => failure switch
    {
        RequestFailure.NotConnected =>
            "No peer is running at that address. Start it with \"ipfs-cluster-service daemon\", or name another one with --host.",
        RequestFailure.UnknownHost => UnknownHostAdvice,
        RequestFailure.NoTls => "The peer does not use TLS. Leave --https out, or write http://; with credentials, add --force-http.",
        RequestFailure.BadCertificate =>
            "Use the name in the peer's certificate for --host, name its authority with --ca-file, or add --no-check-certificate.",
        RequestFailure.ProxyFailed => "Check the proxy in HTTPS_PROXY or HTTP_PROXY, or add the peer to NO_PROXY.",
        RequestFailure.Redirected => "If the API has moved to that address and you trust it, give it to --host or \"login\".",
        RequestFailure.NotNegotiated => "Check the peer ID in --host and --secret, and that the API has a libp2p_listen_multiaddress.",
        RequestFailure.TimedOut => "The request took longer than --timeout allows. It may still have had its effect.",
        RequestFailure.DownloadFailed => "The URL to add could not be downloaded. Check it, or download the file yourself and add that.",
        RequestFailure.LongOutage =>
            "The transfer waited three minutes in vain. Check the network and \"health\", and then run the same command again.",
        RequestFailure.OtherServer => "This is not the REST API of a peer. Its port is 9094 by default; check --host.",
        _ => null,
    };

    private static string? Advise(ErrorCause cause) => cause switch
    {
        ErrorCause.CidDenied => "An administrator sees the reason with \"deny ls\", and can allow the CID again with \"deny rm\".",
        ErrorCause.NotPinned => "\"pin ls\" lists the pins, and \"pin ls --removed\" those that were unpinned.",
        ErrorCause.NotEnoughPeers => "Ask for fewer copies with --rmin, or add a peer. \"peers ls\" shows which are offline or full.",
        ErrorCause.PlacementRule => "Change the rule or the copies, or add a peer. \"health metrics tag:NAME\" shows a tag of all peers.",
        ErrorCause.InvalidReplication => "Give --rmin from 1 to the value of --rmax, or -1 for both.",
        ErrorCause.ExpiryInPast => "--expire-in needs a time in the future, such as 72h.",
        ErrorCause.PeerNotRemovable => "In CRDT mode, run \"peers drain NAME --wait\" and then stop the peer.",
        ErrorCause.PinnedRecursively => "To keep only the root block, remove the pin first with \"pin rm\".",
        ErrorCause.PathNotFound => "Check the path; upper and lower case differ. \"ls -r --search TEXT FOLDER\" finds a name.",
        ErrorCause.InvalidAddOption => "Check the value of the option; \"add --help\" lists the valid ones.",
        ErrorCause.UploadTruncated =>
            "The data ended too early. Check that a CAR file is complete, and that no proxy cuts long uploads off. Then try again.",
        ErrorCause.CarWithoutRoot =>
            "The CAR names no root, as happens when a tool writes it into a pipe. Have the tool write a file, and give that.",
        ErrorCause.IsDirectory => "\"ls\" lists a directory, \"get\" saves it, and \"cat CID/NAME\" prints a file in it.",
        ErrorCause.NotACarFile => "--format car takes one CAR file. To upload a directory, leave the option out.",
        ErrorCause.UnknownField => "The peer is older than this program. Upgrade it, or use --host with an upgraded peer.",
        ErrorCause.IpfsUnreachable => "The peer cannot reach its IPFS daemon. Run \"ipfs-cluster-service doctor\" on its machine.",
        _ => null,
    };

    private static string? Advise(int status) => status switch
    {
        0 => "Check that --host names the REST API of a peer (port 9094 by default), and whether it needs --https.",
        401 => "Log in with a valid key (--key or CLUSTER_API_KEY), or with a password (--basic-auth USER:PASSWORD).",
        403 => "\"users ls --me\" shows your role and limits. An administrator can change them with \"users set\".",
        _ => null,
    };
}
