using Cluster.Gateway.PublicApi.Content;
using Microsoft.AspNetCore.StaticFiles;

namespace Cluster.Gateway.Content.Responses;

/// <summary>The media types of file extensions. The table is part of the program, so all machines give the same answer.</summary>
internal static class ExtensionTypes
{
    private static readonly FileExtensionContentTypeProvider Framework = new();

    /// <summary>Returns the type for the extension of a name or a path; null if it is unknown.</summary>
    public static string? Find(string name) => FindNewer(Path.GetExtension(name).ToLowerInvariant()) ?? MediaTypes.FindByName(name)
        ?? (Framework.TryGetContentType(name, out var type) && type != MediaTypes.Binary ? type : null);

    /// <summary>Returns the types that the table of ASP.NET Core lacks, or has under a name that is no longer used.</summary>
    private static string? FindNewer(string extension) => extension switch
    {
        ".js" or ".mjs" or ".cjs" or ".jsx" => "text/javascript",
        ".log" or ".conf" or ".ini" or ".srt" or ".asc" or ".diff" or ".patch" => "text/plain",
        ".md" or ".markdown" => "text/markdown",
        ".csv" => "text/csv",
        ".tsv" => "text/tab-separated-values",
        ".vtt" => "text/vtt",
        ".ics" => "text/calendar",
        ".vcf" => "text/vcard",
        ".ttl" => "text/turtle",
        ".yaml" or ".yml" => "text/yaml",
        ".shtml" => "text/html",
        ".toml" => "application/toml",
        ".map" or ".topojson" => "application/json",
        ".jsonl" or ".ndjson" => "application/x-ndjson",
        ".jsonld" => "application/ld+json",
        ".geojson" => "application/geo+json",
        ".ipynb" => "application/x-ipynb+json",
        ".webmanifest" => "application/manifest+json",
        ".xml" or ".xsl" or ".xsd" or ".opml" => "application/xml",
        ".xslt" => "application/xslt+xml",
        ".rss" => "application/rss+xml",
        ".atom" => "application/atom+xml",
        ".rdf" => "application/rdf+xml",
        ".gpx" => "application/gpx+xml",
        ".kml" => "application/vnd.google-earth.kml+xml",
        ".mpd" => "application/dash+xml",
        ".m3u8" => "application/vnd.apple.mpegurl",
        ".epub" => "application/epub+zip",
        ".zip" => "application/zip",
        ".gz" or ".tgz" => "application/gzip",
        ".zst" => "application/zstd",
        ".bz2" => "application/x-bzip2",
        ".xz" => "application/x-xz",
        ".7z" => "application/x-7z-compressed",
        ".rar" => "application/vnd.rar",
        ".apk" => "application/vnd.android.package-archive",
        ".deb" => "application/vnd.debian.binary-package",
        ".rpm" => "application/x-rpm",
        ".dmg" => "application/x-apple-diskimage",
        ".iso" => "application/x-iso9660-image",
        ".torrent" => "application/x-bittorrent",
        ".odt" => "application/vnd.oasis.opendocument.text",
        ".ods" => "application/vnd.oasis.opendocument.spreadsheet",
        ".odp" => "application/vnd.oasis.opendocument.presentation",
        ".parquet" => "application/vnd.apache.parquet",
        ".sqlite" => "application/vnd.sqlite3",
        ".car" => "application/vnd.ipld.car",
        ".cbor" => "application/cbor",
        ".woff" => "font/woff",
        ".woff2" => "font/woff2",
        ".ttf" => "font/ttf",
        ".otf" => "font/otf",
        ".ttc" => "font/collection",
        ".apng" => "image/apng",
        ".jxl" => "image/jxl",
        ".jp2" => "image/jp2",
        ".heic" => "image/heic",
        ".heif" => "image/heif",
        ".ktx2" => "image/ktx2",
        ".weba" => "audio/webm",
        ".mid" or ".midi" => "audio/midi",
        ".ts" or ".m2ts" => "video/mp2t",
        ".m4s" => "video/iso.segment",
        ".mkv" => "video/x-matroska",
        ".gltf" => "model/gltf+json",
        ".glb" => "model/gltf-binary",
        ".usdz" => "model/vnd.usdz+zip",
        ".stl" => "model/stl",
        ".obj" => "model/obj",
        _ => null,
    };
}
