using Grpc.Core;

namespace Cluster.Connector.Services;

/// <summary>Recognizes the errors of <c>resolve</c> that the path causes. Kubo tells them from its own by their texts only.</summary>
internal static class PathErrors
{
    private static readonly (string Text, StatusCode Code)[] Known =
    [
        ("no link named", StatusCode.NotFound),
        ("key not found", StatusCode.NotFound),
        ("could not resolve name", StatusCode.NotFound),
        ("DNSLink lookup", StatusCode.NotFound),

        // The path continues below a file or a value, or its root is not what its CID says.
        ("func called on wrong kind", StatusCode.NotFound),
        ("invalid segment for lookup", StatusCode.NotFound),
        ("protobuf: (PBNode)", StatusCode.InvalidArgument),
        ("invalid path", StatusCode.InvalidArgument),
    ];

    /// <summary>Returns the status for a message of the IPFS daemon; null if the path is not known to be the cause.</summary>
    public static StatusCode? GetCode(string message) =>
        Array.FindIndex(Known, error => message.Contains(error.Text, StringComparison.Ordinal)) is >= 0 and var i ? Known[i].Code : null;
}
