using Ipld;

namespace Cluster.RestClient;

/// <summary>Normalizes content paths: <c>/ipfs/…</c>, <c>/ipns/…</c>, <c>/ipld/…</c>.</summary>
public static class ContentPath
{
    /// <summary>Returns the path with its namespace; a CID, or a path that starts with one, is put under <c>/ipfs/</c>.</summary>
    /// <exception cref="InvalidRequestException">The text is not a path; the message is v1.1.6's.</exception>
    public static string Normalize(string path)
    {
        ArgumentNullException.ThrowIfNull(path);
        if (Validate(path) is null)
            return Cleaned(path);
        var below = "/ipfs/" + path;
        return Validate(below) is { } wrong
            ? throw new InvalidRequestException($"invalid path {GoQuote.Quote(below)}: {wrong}")
            : Cleaned(below);
    }

    private static string? Validate(string path)
    {
        var parts = Cleaned(path).Split('/');
        if (!path.StartsWith('/') || parts.Length < 3)
            return "path does not have enough components";
        return parts[1] switch
        {
            "ipns" => null,
            "ipfs" or "ipld" => Cid.TryParse(parts[2], out _, out var error) ? null : error,
            _ => "unknown namespace " + GoQuote.Quote(parts[1]),
        };
    }

    private static string Cleaned(string path)
    {
        var kept = new List<string>();
        foreach (var part in path.Split('/', StringSplitOptions.RemoveEmptyEntries))
        {
            switch (part)
            {
                case ".":
                    break;
                case "..":
                    if (kept.Count > 0)
                        kept.RemoveAt(kept.Count - 1);
                    break;
                default:
                    kept.Add(part);
                    break;
            }
        }

        return "/" + string.Join('/', kept);
    }
}
