using Cluster.Contracts;
using Grpc.Core;

namespace Cluster.Connector.Reading;

/// <summary>The errors of <c>FileService</c> that the content itself causes, whether Kubo or the connector has read it.</summary>
internal static class FileErrors
{
    /// <param name="path">The missing path.</param>
    /// <param name="similar">One that exists, and differs only in case or in Unicode normalization.</param>
    public static RpcException PathNotFound(string path, string? similar = null)
    {
        var hint = similar is null || similar == path ? ""
            : similar.Equals(path, StringComparison.OrdinalIgnoreCase) ? $", but it has \"{similar}\", which differs only in case"
            : $", but it has \"{similar}\", whose letters are stored in another Unicode normalization. Copy it from here";
        return new Status(StatusCode.NotFound, $"the pin has no file or directory \"{path}\"{hint}").ToException(ErrorCause.PathNotFound);
    }

    public static RpcException IsDirectory() =>
        new Status(StatusCode.FailedPrecondition, "this is a directory: list it, name a file in it, or read it as an archive")
            .ToException(ErrorCause.IsDirectory);

    public static RpcException NotUnixFs() =>
        new Status(StatusCode.FailedPrecondition, "this is neither a file nor a directory: read the pin as a CAR")
            .ToException(ErrorCause.Unspecified);
}
