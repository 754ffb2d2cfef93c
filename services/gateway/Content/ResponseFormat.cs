using Cluster.Gateway.Http;

namespace Cluster.Gateway.Content;

/// <summary>The formats of the gateway specifications, as far as they are handled differently.</summary>
internal enum ResponseFormat
{
    /// <summary>A file, an index page or a listing. Plain JSON and CBOR count as this, because they are sent as they are stored.</summary>
    Page,

    Raw,
    Car,
    Tar,

    /// <summary>No specification has this format, so only signed links offer it.</summary>
    Zip,

    /// <summary>DAG-JSON or DAG-CBOR.</summary>
    Codec,

    IpnsRecord,
}

/// <summary>Reads the format that a request asks for.</summary>
internal static class ResponseFormats
{
    public const string RawType = "application/vnd.ipld.raw";
    public const string CarType = "application/vnd.ipld.car";
    public const string TarType = "application/x-tar";

    private static readonly (string Name, string Type, ResponseFormat Format)[] Known =
    [
        ("raw", RawType, ResponseFormat.Raw),
        ("car", CarType, ResponseFormat.Car),
        ("tar", TarType, ResponseFormat.Tar),
        ("dag-json", "application/vnd.ipld.dag-json", ResponseFormat.Codec),
        ("dag-cbor", "application/vnd.ipld.dag-cbor", ResponseFormat.Codec),
        ("ipns-record", "application/vnd.ipfs.ipns-record", ResponseFormat.IpnsRecord),
        ("json", "application/json", ResponseFormat.Page),
        ("cbor", "application/cbor", ResponseFormat.Page),
    ];

    /// <summary>Returns the format in the parameter <c>format</c>, or else the first known one in the header <c>Accept</c>.</summary>
    /// <returns>The format, and its name if the header has chosen it.</returns>
    public static (ResponseFormat Format, string? AcceptedName) Read(RequestContext context)
    {
        var parameter = context.GetParameter("format");
        foreach (var (name, _, format) in Known)
        {
            if (name == parameter)
                return (format, null);
        }

        var accepted = context.RequestHeaders.Accept.ToString().AsSpan();
        foreach (var range in accepted.Split(','))
        {
            var type = accepted[range];
            type = (type.IndexOf(';') is >= 0 and var end ? type[..end] : type).Trim();
            foreach (var (name, known, format) in Known)
            {
                if (type.SequenceEqual(known))
                    return (format, name);
            }
        }

        return (ResponseFormat.Page, null);
    }

    /// <summary>Returns a parameter of the query, or nothing. Most requests have no query, and then none is parsed.</summary>
    public static string GetParameter(this RequestContext context, string name) =>
        context.Target.Query.Length == 0 ? "" : context.Query.Get(name);
}
