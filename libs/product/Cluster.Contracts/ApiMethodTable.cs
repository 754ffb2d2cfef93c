using System.Text.Json;

namespace Cluster.Contracts;

/// <summary>
/// The facts about each method of the public API, from <c>protos/ipfscluster/api/v1/methods.json</c>. They are not protobuf options,
/// because a new import would break users who generate code from a single proto file. The file is read at the first use.
/// </summary>
public static class ApiMethodTable
{
    /// <summary>The beginning of the full name of every public service.</summary>
    public const string PackagePrefix = "ipfscluster.api.v1.";

    private static readonly Lazy<Dictionary<string, ApiMethodFacts>> Table = new(Read);

    /// <summary>All lines, by names such as <c>SiteService/GetSite</c>.</summary>
    public static IReadOnlyDictionary<string, ApiMethodFacts> Methods => Table.Value;

    /// <summary>Returns the line of a method, or null if it has none. A service of another package does not load the table.</summary>
    /// <param name="service">The full name of the service.</param>
    /// <param name="method">The name of the method.</param>
    public static ApiMethodFacts? Find(string service, string method) => service.StartsWith(PackagePrefix, StringComparison.Ordinal)
        ? Table.Value.GetValueOrDefault($"{service[PackagePrefix.Length..]}/{method}")
        : null;

    private static Dictionary<string, ApiMethodFacts> Read()
    {
        using var stream = typeof(ApiMethodTable).Assembly.GetManifestResourceStream("methods.json")!;
        using var document = JsonDocument.Parse(stream);
        return document.RootElement.EnumerateObject().ToDictionary(line => line.Name, ReadLine, StringComparer.Ordinal);
    }

    private static ApiMethodFacts ReadLine(JsonProperty line)
    {
        var facts = new ApiMethodFacts(Permission: "");
        foreach (var fact in line.Value.EnumerateObject())
        {
            facts = fact.Name switch
            {
                "permission" => facts with { Permission = fact.Value.GetString()! },
                "relay" => facts with { IsRelayed = fact.Value.GetBoolean() },
                "repeatable" => facts with { IsRepeatable = fact.Value.GetBoolean() },
                "filters" => facts with { HasFilters = fact.Value.GetBoolean() },
                "list" => facts with { IsList = fact.Value.GetBoolean() },
                "timeout" => facts with { Timeout = Enum.Parse<ApiTimeout>(fact.Value.GetString()!, ignoreCase: true) },
                _ => throw new InvalidDataException($"methods.json: {line.Name} has the unknown key \"{fact.Name}\""),
            };
        }

        return facts;
    }
}
