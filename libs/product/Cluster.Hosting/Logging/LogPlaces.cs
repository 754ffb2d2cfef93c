using System.Globalization;
using Microsoft.Extensions.Logging;

namespace Cluster.Hosting.Logging;

/// <summary>Places of log messages in the source code, as the compiler listed them (see the project Cluster.LogPlaces).</summary>
internal static class LogPlaces
{
    private static Table current = new("", []);

    /// <summary>Returns file and line of a message; empty for messages of other programs' code.</summary>
    public static string Find(EventId message)
    {
        if (message.Name is null)
            return "";
        // It grows when an assembly is loaded.
        var source = AppContext.GetData("LogPlaces") as string ?? "";
        var table = current;
        if (!ReferenceEquals(table.Source, source))
            current = table = new Table(source, Parse(source));
        return table.Places.GetValueOrDefault((message.Id, message.Name), "");
    }

    private static Dictionary<(int Id, string Name), string> Parse(string source)
    {
        var places = new Dictionary<(int, string), string>();
        foreach (var line in source.Split('\n', StringSplitOptions.RemoveEmptyEntries))
        {
            var fields = line.Split(' ', 3);
            places.TryAdd((int.Parse(fields[0], CultureInfo.InvariantCulture), fields[1]), fields[2]);
        }

        return places;
    }

    private sealed record Table(string Source, Dictionary<(int Id, string Name), string> Places);
}
