namespace Cluster.Model.Configuration;

/// <summary>Writes a configuration in the order of v1.1.6: a fixed order of sections, components sorted by name.</summary>
internal static class ConfigurationWriter
{
    private static readonly string[] Sections =
    [
        "consensus", "api", "ipfs_connector", "state", "pin_tracker", "monitor", "allocator", "informer", "observations", "datastore",
    ];

    public static string Write(ClusterConfiguration configuration, bool everything, bool display)
    {
        var writer = new SettingsWriter(display);
        writer.Open('{');
        if (configuration.Source is { Length: > 0 } source && !everything)
        {
            writer.Name("source");
            writer.Text(source);
            writer.Close('}');
            return writer.ToString();
        }

        var defaults = ConfigurationLoader.Defaults(new ConfigurationContext { Folder = configuration.Folder });
        var known = Components(configuration, defaults).ToArray();
        writer.Name("cluster");
        known.First(static c => c.Section == "cluster").Write(writer);
        foreach (var section in Sections)
        {
            var components = known
                .Where(c => c.Section == section && ((everything && c.Component != "content") || configuration.Runs($"{c.Section}.{c.Component}")))
                .Concat(configuration.Unknown.Where(u => u.Section == section)
                    .Select(u => (u.Section, u.Component, Write: (Action<SettingsWriter>)(w => w.Json(u.Json)))))
                .OrderBy(c => c.Component, StringComparer.Ordinal)
                .ToArray();
            if (components.Length == 0)
                continue;
            writer.Name(section);
            writer.Open('{');
            foreach (var (_, component, write) in components)
            {
                writer.Name(component);
                write(writer);
            }

            writer.Close('}');
        }

        // Only if it is changed: the default file equals that of v1.1.6.
        if (configuration.Replicas != defaults.Replicas)
        {
            writer.Name("replicas");
            known.First(static c => c.Section == "replicas").Write(writer);
        }

        if (configuration.Kubo != defaults.Kubo)
        {
            writer.Name("kubo");
            known.First(static c => c.Section == "kubo").Write(writer);
        }

        if (configuration.Machine != defaults.Machine)
        {
            writer.Name("machine");
            known.First(static c => c.Section == "machine").Write(writer);
        }

        writer.Close('}');
        return writer.ToString();
    }

    private static IEnumerable<(string Section, string Component, Action<SettingsWriter> Write)> Components(
        ClusterConfiguration configuration, ClusterConfiguration defaults) =>
        ComponentList.GetValues(configuration).Zip(ComponentList.GetValues(defaults), static (component, byDefault) =>
            (component.Schema.Section, component.Schema.Name, (Action<SettingsWriter>)(writer => writer.Section(component.Schema, component.Values, byDefault.Values))));
}
