namespace Cluster.Gateway.Http;

/// <summary>The values of a route's parameters, by name. They are cut from the path on demand: routing allocates nothing.</summary>
public readonly struct RouteParameters
{
    private readonly Router.Segment[]? _segments;
    private readonly string _path;

    internal RouteParameters(Router.Segment[] segments, string path)
    {
        _segments = segments;
        _path = path;
    }

    /// <summary>Returns the value of a parameter.</summary>
    /// <exception cref="KeyNotFoundException">The route has no such parameter.</exception>
    public string this[string name] => GetOrDefault(name) ?? throw new KeyNotFoundException($"the route has no parameter \"{name}\"");

    /// <summary>Returns the value of a parameter, or null if the route has no such parameter: for handlers of several routes.</summary>
    public string? GetOrDefault(string name)
    {
        var at = 1;
        foreach (var segment in _segments.AsSpan())
        {
            var end = segment.FindEnd(_path, at);
            if (segment.Name == name)
                return _path[at..(end - segment.Verb.Length)];
            at = end + 1;
        }

        return null;
    }
}
