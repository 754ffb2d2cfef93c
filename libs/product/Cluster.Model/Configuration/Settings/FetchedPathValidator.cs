using Ipld;

namespace Cluster.Model.Configuration;

/// <summary>
/// The guard that keeps the publisher of a configuration from choosing files and programs of this machine. It knows such settings by the
/// last word of their key, so that it covers new ones too.
/// </summary>
internal static class FetchedPathValidator
{
    private const string SocketPrefix = "/unix/";

    /// <summary>Entries of the configuration directory that the peer itself writes, also with a suffix such as <c>.old.0</c>.</summary>
    private static readonly string[] ReservedNames =
    [
        "service.json", "identity.json", "fetched-service.json", "cluster.lock", "max-size", "share",
        "service-token", "service-key.pem", "service-certificate.pem",
        "consensus", "tracker", "uploads", "healing", "block-table", "run", "ipfs", "kubo",
    ];

    /// <exception cref="ConfigurationException">A setting names a program or a forbidden path, and no variable replaces it.</exception>
    public static void Validate(Schema schema, RawSettings raw, LoadingContext loading)
    {
        var context = loading.Context;
        foreach (var key in schema.GetPaths())
        {
            var name = key.Replace("_", string.Empty, StringComparison.Ordinal).Replace('.', '_').ToUpperInvariant();
            var variable = $"{schema.EnvironmentPrefix}_{name}";
            if (!string.IsNullOrWhiteSpace(context.Environment.GetValueOrDefault(variable)))
                continue;
            foreach (var value in GetValues(raw, key))
            {
                if (value.Length == 0 || GetError(key, value, context.Folder) is not { } error)
                    continue;
                var reason = $"the fetched configuration sets {schema.Name}.{key} to {GoQuote.Quote(value)}, which {error}";
                if (!IsInherited(schema, key, value, context))
                    throw new ConfigurationException($"{reason}: have it removed there, or choose the value yourself with {variable}");
                loading.Log.Add(new("WARN", "config", $"{reason}. It is allowed because it was in use before the upgrade: set {variable}"));
            }
        }
    }

    private static IEnumerable<string> GetValues(RawSettings raw, string key) => raw.List(key) ?? [raw.Text(key)];

    // The releases that took any path ignored the section "kubo", so none of its values was in use.
    private static bool IsInherited(Schema schema, string key, string value, ConfigurationContext context) =>
        schema.Name != "kubo"
        && context.InheritedConfiguration is { } text
        && ConfigurationLoader.ReadComponent(text, schema) is { } inherited
        && GetValues(inherited, key).Contains(value);

    private static string? GetError(string key, string value, string folder) => key.Split('_', '.')[^1] switch
    {
        "program" or "binary" or "command" or "executable" => "is a program to run",
        "folder" when key == "data_folder" && !value.StartsWith('/') => "depends on the working directory",
        "path" when key == "extract_headers_path" => null, // part of a URL
        "file" or "folder" or "dir" or "path" => GetPathError(key, value, folder),
        "multiaddress" or "endpoint" when value.IndexOf(SocketPrefix, StringComparison.Ordinal) is >= 0 and var start =>
            GetPathError(key, "/" + value[(start + SocketPrefix.Length)..], folder),
        _ => null,
    };

    private static string? GetPathError(string key, string path, string folder)
    {
        var root = Split(folder);
        var parts = Split(LoadingContext.Combine(folder, path));
        // No ".." at all: after a symbolic link it leads elsewhere than it seems to.
        if (parts.Length <= root.Length || !parts.Take(root.Length).SequenceEqual(root) || Split(path).Contains(".."))
            return $"is not inside {folder}";
        var entry = parts[root.Length] + ".";
        return ReservedNames.Any(name => entry.StartsWith(name + ".", StringComparison.OrdinalIgnoreCase))
            || (entry.StartsWith("raft.", StringComparison.OrdinalIgnoreCase) && key != "data_folder")
            ? "belongs to the peer's own data"
            : null;
    }

    private static string[] Split(string path) => [.. path.Split('/').Where(static part => part is not ("" or "."))];
}
