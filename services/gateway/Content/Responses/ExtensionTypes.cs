using System.Net.Mime;
using Cluster.Gateway.PublicApi.Content;

namespace Cluster.Gateway.Content.Responses;

/// <summary>The media types of file extensions. The table is part of the program, so all machines give the same answer.</summary>
internal static class ExtensionTypes
{
    /// <summary>Returns the type for the extension of a name or a path; null if it is unknown.</summary>
    public static string? Find(string name)
    {
        var extension = Path.GetExtension(name).ToLowerInvariant();
        var type = FindException(extension) ?? MediaTypeMap.GetMediaType(extension);
        return type == MediaTypes.Binary ? null : type;
    }

    /// <summary>Returns the types that the table of .NET lacks, or has under a name that browsers and players treat differently.</summary>
    private static string? FindException(string extension) => extension switch
    {
        ".jsx" => "text/javascript",
        ".conf" or ".srt" or ".asc" or ".diff" or ".patch" => "text/plain",
        ".ttl" => "text/turtle",
        ".yaml" or ".yml" => "text/yaml",
        ".shtml" => "text/html",
        ".map" or ".topojson" => "application/json",
        ".ipynb" => "application/x-ipynb+json",
        ".xsl" or ".xsd" or ".opml" => "application/xml",
        ".xslt" => "application/xslt+xml",
        ".rdf" => "application/rdf+xml",
        ".tgz" => "application/gzip",
        ".xz" => "application/x-xz",
        ".torrent" => "application/x-bittorrent",
        ".sqlite" => "application/vnd.sqlite3",
        ".car" => "application/vnd.ipld.car",
        ".jp2" => "image/jp2",
        ".ktx2" => "image/ktx2",
        ".ts" or ".m2ts" => "video/mp2t",
        ".m4s" => "video/iso.segment",
        ".usdz" => "model/vnd.usdz+zip",
        ".obj" => "model/obj",
        ".ico" => "image/x-icon",
        ".opus" => "audio/ogg",
        _ => null,
    };
}
