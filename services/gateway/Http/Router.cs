using System.Collections.Frozen;
using Cluster.Gateway.Access;

namespace Cluster.Gateway.Http;

/// <summary>Handles one request.</summary>
public delegate ValueTask RequestHandler(RequestContext exchange);

/// <summary>A route.</summary>
/// <param name="Method">The method, in upper case.</param>
/// <param name="Pattern">Segments are literal, <c>{name}</c> (one non-empty segment), <c>{name:a|b}</c> (one of these) or, last,
/// <c>{name*}</c> (the remaining path). A verb may follow a parameter: <c>{name}:verb</c>.</param>
/// <param name="Permission">The right that a caller needs.</param>
/// <param name="Handler">The handler.</param>
public sealed record Route(string Method, string Pattern, Permission Permission, RequestHandler Handler)
{
    /// <summary>Whether pages of all origins may use it, because its URL is the credential. The handler sets the CORS headers.</summary>
    public bool AllowsAnyOrigin { get; init; }

    /// <summary>Whether the path may end with a slash. Otherwise such a request is redirected, which not every client follows.</summary>
    public bool AllowsFinalSlash { get; init; }
}

/// <summary>Finds the handler of a decoded path. A path with a route for another method is "method not allowed"; v1.1.6 sometimes returns "not
/// found".</summary>
public sealed class Router
{
    private readonly FrozenDictionary<string, CompiledRoute[]>.AlternateLookup<ReadOnlySpan<char>> byFirstSegment;

    /// <summary>Compiles a route table. Of two routes that match, the earlier one is taken.</summary>
    public Router(IEnumerable<Route> routes)
    {
        byFirstSegment = routes.Select(CompiledRoute.From)
            .GroupBy(route => route.Segments[0].Literal ?? throw new ArgumentException("a route begins with a literal segment"))
            .ToFrozenDictionary(group => group.Key, group => group.ToArray(), StringComparer.Ordinal)
            .GetAlternateLookup<ReadOnlySpan<char>>();
    }

    /// <summary>All routes.</summary>
    internal IEnumerable<Route> Routes => byFirstSegment.Dictionary.Values.SelectMany(routes => routes.Select(compiled => compiled.Route));

    /// <summary>Result of a lookup.</summary>
    public enum RouteMatch
    {
        /// <summary>No route has this path.</summary>
        NotFound,

        /// <summary>The path is known, under other methods.</summary>
        MethodNotAllowed,

        /// <summary>Route and parameters are set.</summary>
        Found,
    }

    /// <summary>Finds the route of a request.</summary>
    /// <param name="method">As sent; methods are case-sensitive.</param>
    /// <param name="path">Percent-decoded, starting with a slash.</param>
    /// <param name="found">The route if found.</param>
    /// <param name="parameters">Values of the pattern's parameters.</param>
    public RouteMatch Find(string method, string path, out Route? found, out RouteParameters parameters)
    {
        ArgumentNullException.ThrowIfNull(path);
        found = null;
        parameters = default;
        if (path.Length < 2 || path[0] != '/') return RouteMatch.NotFound;
        ReadOnlySpan<char> first = path.AsSpan(1);
        int slash = first.IndexOf('/');
        if (slash >= 0) first = first[..slash];
        if (!byFirstSegment.TryGetValue(first, out CompiledRoute[]? candidates)) return RouteMatch.NotFound;
        bool known = false;
        foreach (CompiledRoute route in candidates)
        {
            if (!route.Matches(path)) continue;
            if (route.Route.Method == method)
            {
                found = route.Route;
                parameters = new RouteParameters(route.Segments, path);
                return RouteMatch.Found;
            }

            known = true;
        }

        return known ? RouteMatch.MethodNotAllowed : RouteMatch.NotFound;
    }

    /// <summary>A segment of a pattern: a literal or a named parameter.</summary>
    internal sealed record Segment(string? Literal, string? Name, string[]? Choices, bool Rest, string Verb = "")
    {
        public int FindEnd(string path, int start) => !Rest && path.IndexOf('/', start) is >= 0 and int end ? end : path.Length;
    }

    private sealed record CompiledRoute(Route Route, Segment[] Segments)
    {
        public static CompiledRoute From(Route route)
        {
            var names = new HashSet<string>(StringComparer.Ordinal);
            Segment[] segments = route.Pattern.Split('/').Skip(1).Select(text =>
            {
                if (text.Split("}:") is [['{', .. var parameter], var verb]) return new Segment(null, parameter, null, false, ":" + verb);
                if (text is not ['{', .., '}']) return new Segment(text, null, null, false);
                string[] parts = text[1..^1].Split(':', 2);
                string name = parts[0].TrimEnd('*');
                if (name.Length == 0 || !names.Add(name)) throw new ArgumentException($"each parameter of {route.Pattern} needs a name of its own");
                return new Segment(null, name, parts is [_, var choices] ? choices.Split('|') : null, parts[0].EndsWith('*'));
            }).ToArray();
            return new CompiledRoute(route, segments);
        }

        public bool Matches(string path)
        {
            int at = 1;
            for (int i = 0; i < Segments.Length; i++)
            {
                if (at > path.Length) return false;
                Segment segment = Segments[i];
                int end = segment.FindEnd(path, at);
                ReadOnlySpan<char> text = path.AsSpan(at, end - at);
                if (segment.Literal is { } literal)
                {
                    if (!text.SequenceEqual(literal)) return false;
                }
                else
                {
                    if (text.Length <= segment.Verb.Length || !text.EndsWith(segment.Verb, StringComparison.Ordinal)) return false;
                    if (segment.Choices is { } choices && !Contains(choices, text)) return false;
                }

                at = end + 1;
            }

            return at == path.Length + 1 || (at == path.Length && Route.AllowsFinalSlash);
        }

        private static bool Contains(string[] choices, ReadOnlySpan<char> text)
        {
            foreach (string choice in choices)
                if (text.SequenceEqual(choice)) return true;
            return false;
        }
    }
}
