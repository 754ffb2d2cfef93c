namespace Cluster.Model.Configuration;

/// <summary>Finds the keys that variables override, and the variables of settings that change nothing.</summary>
internal static class VariableEffects
{
    /// <summary>Returns the keys that have a value in the file, and another one after the variables were applied.</summary>
    /// <param name="file">The configuration before the variables.</param>
    /// <param name="applied">The configuration after them.</param>
    /// <param name="readGiven">Returns what the file says about a component; null if it lacks that.</param>
    public static List<(string Path, string Variable)> FindOverridden(
        ClusterConfiguration file, ClusterConfiguration applied, Func<Schema, RawSettings?> readGiven) =>
    [
        .. from pair in ComponentList.GetValues(file).Zip(ComponentList.GetValues(applied))
           let schema = pair.First.Schema
           from path in schema.GetPaths()
           where !RawSettings.AreEqual(pair.First.Values[path], pair.Second.Values[path])
           where readGiven(schema)?[path] is not (null or "" or System.Collections.ICollection { Count: 0 })
           select ($"{schema.FullName}.{path}", schema.GetVariable(path)),
    ];

    public static IEnumerable<string> Describe(ClusterConfiguration configuration, IReadOnlyDictionary<string, string> variables)
    {
        foreach (var (path, variable) in configuration.OverriddenSettings.Where(setting => variables.ContainsKey(setting.Variable)))
            yield return UnreadSettings.Describe($"{path} in the file", $"{variable} overrides it with another value");
        var overriding = configuration.OverriddenSettings.Select(static setting => setting.Variable).ToHashSet();
        foreach (var schema in ComponentList.Schemas)
        {
            foreach (var path in schema.GetPaths())
            {
                var variable = schema.GetVariable(path);
                if (!variables.TryGetValue(variable, out var value))
                    continue;
                if (NeedsComponent(schema, path) && !configuration.Runs(schema.FullName))
                    yield return UnreadSettings.Describe(variable, $"this peer does not run {schema.FullName}");
                else if (value.Length == 0 && IsSecret(schema, path) && !overriding.Contains(variable))
                    yield return UnreadSettings.Describe(variable, "it is set, but empty");
            }
        }
    }

    private static bool IsSecret(Schema schema, string path) => schema.Settings.Any(setting => setting.Secret && setting.Key == path);

    /// <summary>Other components run with their defaults. Every peer uses two settings of the content gateway.</summary>
    private static bool NeedsComponent(Schema schema, string path) =>
        schema.Section is "api" or "informer" or "allocator" or "consensus" or "datastore"
        && (schema.Name, path) is not ("content", "ipfs_gateway_multiaddress" or "names_secret_file");
}
