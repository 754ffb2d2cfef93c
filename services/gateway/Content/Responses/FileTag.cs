using System.IO.Hashing;
using System.Runtime.InteropServices;
using Cluster.Web.Routing;

namespace Cluster.Gateway.Content.Responses;

/// <summary>
/// Builds the entity tags of files. After a 304 a browser keeps the status and all headers that it has stored, so the tag of a site's file
/// must change with these as well as with the bytes. It always begins with the CID, which is how people find the CID to deny.
/// </summary>
internal static class FileTag
{
    /// <summary>Returns the tag for the bytes that the gateway has compressed with a coding, or for the plain ones.</summary>
    public static string Format(string name, string? coding) => coding is null ? $"\"{name}\"" : $"\"{name}.{coding}\"";

    /// <summary>Returns a dot and a hash of what the site's rules make of the response; nothing if they leave it as it is.</summary>
    /// <param name="route">The answer in the style <c>web</c>.</param>
    /// <param name="path">The requested path.</param>
    /// <param name="type">The media type of the file.</param>
    public static string GetSuffix(FileRoute route, string path, string type)
    {
        var hasUsualType = Path.GetExtension(route.File.Name.AsSpan())
            .SequenceEqual(Path.HasExtension(path) ? Path.GetExtension(path.AsSpan()) : ".html");
        if (route is { Status: 200, Headers.Count: 0 } && (hasUsualType || path == route.File.Path))
            return "";
        var hash = Add(route.Status, type);
        for (var index = 0; index < route.Headers.Count; index++)
            hash = Add(Add(hash, route.Headers[index].Name), route.Headers[index].Value ?? "\n");
        return FormattableString.Invariant($".{hash:x16}");
    }

    private static long Add(long hash, string text) => (long)XxHash64.HashToUInt64(MemoryMarshal.AsBytes(text.AsSpan()), hash);
}
