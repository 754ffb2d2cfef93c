using System.Globalization;
using System.Text.RegularExpressions;
using Cluster.Gateway.Http;
using Cluster.Model;
using Ipld;

namespace Cluster.Gateway.IpfsProxy.Reading;

/// <summary>A forwarded command whose output the proxy can verify.</summary>
internal abstract partial record ReadCommand
{
    /// <summary>Returns null for any other request, and for a spelling to which Kubo may give another meaning.</summary>
    public static ReadCommand? Parse(RequestContext exchange)
    {
        var command = exchange.Target.RawPath;
        if (command is not ("/api/v0/block/get" or "/api/v0/dag/export" or "/api/v0/dag/get" or "/api/v0/cat" or "/api/v0/get")
            || GetValues(exchange.Query, "arg") is not [var argument])
        {
            return null;
        }

        var prefix = Prefix().Match(argument).Value;
        var path = argument[prefix.Length..];
        if (path.Split('/', StringSplitOptions.RemoveEmptyEntries) is not [var first, .. var names]
            || !Cid.TryParse(first, out var root, out _) || names.Any(static name => name is "." or "..")
            || (names.Length > 0 && prefix.Contains("ipld", StringComparison.OrdinalIgnoreCase)))
        {
            return null;
        }

        return command switch
        {
            "/api/v0/block/get" when names.Length == 0 => new BlockGet(root),
            "/api/v0/dag/export" => new DagExport(MayBePartial: GetValues(exchange.Query, "local-only").Length > 0),
            "/api/v0/dag/get" when names.Length == 0 => new DagGet(root),
            "/api/v0/get" => new Get(root, names),
            "/api/v0/cat" when GetNumber(GetValues(exchange.Query, "offset", "o"), 0) is { } offset
                && GetNumber(GetValues(exchange.Query, "length", "l"), long.MaxValue) is > 0 and var length =>
                new Cat(root, names, offset, length),
            _ => null,
        };
    }

    // Since 0.43, Kubo also takes a URI, in which it ignores the case of the scheme and decodes nothing.
    // Below a root in the namespace ipld, names are not those of files.
    [GeneratedRegex("^(/(ipfs|ipld)/|(?i:ipfs|ipld):)", RegexOptions.CultureInvariant)]
    private static partial Regex Prefix();

    private static string[] GetValues(GoQuery query, params string[] names) =>
        [.. query.Pairs.Where(pair => names.Contains(pair.Key)).Select(static pair => pair.Value)];

    // Kubo reads a number with a leading zero as octal.
    private static long? GetNumber(string[] values, long fallback) => values switch
    {
        [] => fallback,
        [not ['0', _, ..] and var text] when long.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out var number) => number,
        _ => null,
    };

    public sealed record BlockGet(Cid Cid) : ReadCommand;

    public sealed record DagExport(bool MayBePartial) : ReadCommand;

    public sealed record DagGet(Cid Cid) : ReadCommand;

    public sealed record Get(Cid Root, IReadOnlyList<string> Names) : ReadCommand;

    public sealed record Cat(Cid Root, IReadOnlyList<string> Names, long Offset, long Length) : ReadCommand;
}
