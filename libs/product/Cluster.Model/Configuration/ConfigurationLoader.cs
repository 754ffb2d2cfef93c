using System.Text;
using System.Text.Json;

namespace Cluster.Model.Configuration;

/// <summary>
/// Loads <c>service.json</c> in the order of v1.1.6: the file itself must be valid; then environment variables override it section by
/// section, and each section is validated again.
/// </summary>
public static class ConfigurationLoader
{
    private static readonly string[] Sections =
    [
        "consensus", "api", "ipfs_connector", "state", "pin_tracker", "monitor", "allocator", "informer", "observations", "datastore",
    ];

    /// <summary>
    /// Returns the URL from which the configuration must be downloaded, or null if the file contains it. The caller passes the downloaded
    /// text to <see cref="LoadFetched"/>.
    /// </summary>
    /// <exception cref="ConfigurationException">The text is not a JSON object.</exception>
    public static string? SourceOf(string json)
    {
        using var document = Parse(json);
        return SourceOf(document.RootElement);
    }

    /// <summary>Loads the text of the file and applies the environment variables.</summary>
    /// <exception cref="ConfigurationException">The configuration is invalid. The message follows <c>error loading configurations:
    /// </c>.</exception>
    public static ClusterConfiguration Load(string json, ConfigurationContext configurationContext)
    {
        ArgumentNullException.ThrowIfNull(configurationContext);
        using var document = Parse(json);
        return LoadRoot(document.RootElement, configurationContext, source: null);
    }

    /// <summary>Loads a text downloaded from <paramref name="source"/>. Its paths must stay in the local directory.</summary>
    public static ClusterConfiguration LoadFetched(string json, string source, ConfigurationContext configurationContext)
    {
        ArgumentNullException.ThrowIfNull(configurationContext);
        using var document = Parse(json);
        if (SourceOf(document.RootElement) is not null)
            throw new ConfigurationException("a sourced configuration cannot point to another source");
        return LoadRoot(document.RootElement, configurationContext, source);
    }

    /// <summary>Returns the defaults without any component and without environment variables.</summary>
    public static ClusterConfiguration Defaults(ConfigurationContext configurationContext)
    {
        var context = new LoadingContext(configurationContext);
        return Build(context, _ => null, []);
    }

    /// <summary>Applies the environment variables to a configuration, as at startup and in <c>init</c>.</summary>
    /// <exception cref="ConfigurationException">A variable has an invalid value.</exception>
    public static ClusterConfiguration ApplyEnvironment(ClusterConfiguration configuration, ConfigurationContext configurationContext)
    {
        ArgumentNullException.ThrowIfNull(configuration);
        var context = new LoadingContext(configurationContext);
        if (!configurationContext.Environment.Keys.Any(key => key.StartsWith("CLUSTER_", StringComparison.Ordinal)))
            return configuration;
        if (!string.IsNullOrWhiteSpace(configurationContext.Environment.GetValueOrDefault(ContentApiSection.ListenVariable)))
            configuration = configuration.WithContentApi();
        return configuration with
        {
            Cluster = SectionLoading.ApplyEnvironment(configuration.Cluster, context),
            Crdt = SectionLoading.ApplyEnvironment(configuration.Crdt, context),
            Raft = SectionLoading.ApplyEnvironment(configuration.Raft, context),
            RestApi = SectionLoading.ApplyEnvironment(configuration.RestApi, context),
            PinSvcApi = SectionLoading.ApplyEnvironment(configuration.PinSvcApi, context),
            IpfsProxy = SectionLoading.ApplyEnvironment(configuration.IpfsProxy, context),
            IpfsHttp = SectionLoading.ApplyEnvironment(configuration.IpfsHttp, context),
            Stateless = SectionLoading.ApplyEnvironment(configuration.Stateless, context),
            PubsubMon = SectionLoading.ApplyEnvironment(configuration.PubsubMon, context),
            Balanced = SectionLoading.ApplyEnvironment(configuration.Balanced, context),
            Disk = SectionLoading.ApplyEnvironment(configuration.Disk, context),
            PinQueue = SectionLoading.ApplyEnvironment(configuration.PinQueue, context),
            Tags = SectionLoading.ApplyEnvironment(configuration.Tags, context),
            Metrics = SectionLoading.ApplyEnvironment(configuration.Metrics, context),
            Tracing = SectionLoading.ApplyEnvironment(configuration.Tracing, context),
            Pebble = SectionLoading.ApplyEnvironment(configuration.Pebble, context),
            Badger = SectionLoading.ApplyEnvironment(configuration.Badger, context),
            Badger3 = SectionLoading.ApplyEnvironment(configuration.Badger3, context),
            LevelDb = SectionLoading.ApplyEnvironment(configuration.LevelDb, context),
            Replicas = SectionLoading.ApplyEnvironment(configuration.Replicas, context),
            Kubo = SectionLoading.ApplyEnvironment(configuration.Kubo, context),
            Machine = SectionLoading.ApplyEnvironment(configuration.Machine, context),
            ContentApi = SectionLoading.ApplyEnvironment(configuration.ContentApi, context),
            Log = [.. configuration.Log, .. context.Log],
        };
    }

    /// <summary>Returns the settings of one component in a text; null if it lacks the component.</summary>
    internal static RawSettings? ReadComponent(string json, Schema schema)
    {
        using var document = Parse(json);
        var root = document.RootElement;
        return Find(schema, root, ReadComponents(root)) is { } component ? SettingsReader.Read(schema, component) : null;
    }

    internal static JsonDocument Parse(string json)
    {
        ArgumentNullException.ThrowIfNull(json);
        JsonDocument document;
        try
        {
            document = GoJsonSyntax.Parse(Encoding.UTF8.GetBytes(json));
        }
        catch (FormatException e)
        {
            throw BadJson(e.Message);
        }

        if (document.RootElement.ValueKind is JsonValueKind.Object or JsonValueKind.Null)
            return document;
        var kind = GoJsonFields.KindOf(document.RootElement);
        document.Dispose();
        throw BadJson($"json: cannot unmarshal {kind} into Go value of type config.jsonConfig");

        static ConfigurationException BadJson(string reason) =>
            new(reason) { Log = [new("ERROR", "config", "error parsing JSON: " + reason)], IsInvalidJson = true };
    }

    /// <summary>Returns a member of the top level. Names are case-insensitive, and the last duplicate counts.</summary>
    internal static JsonElement? Member(JsonElement root, string name)
    {
        JsonElement? found = null;
        if (root.ValueKind != JsonValueKind.Object)
            return null;
        foreach (var member in root.EnumerateObject())
        {
            if (GoJsonText.NameOf(member).Equals(name, StringComparison.OrdinalIgnoreCase))
                found = member.Value;
        }

        return found is { ValueKind: not JsonValueKind.Null } ? found : null;
    }

    private static string? SourceOf(JsonElement root) =>
        Member(root, "source") is { ValueKind: JsonValueKind.String } source && GoJsonText.Of(source) is { Length: > 0 } url ? url : null;

    /// <summary>
    /// Returns the components of all sections. As in Go, a section that occurs twice has the components of both, the later one of two equal
    /// names counts, and <c>null</c> removes what came before it.
    /// </summary>
    private static Dictionary<(string, string), JsonElement> ReadComponents(JsonElement root)
    {
        var components = new Dictionary<(string, string), JsonElement>();
        if (root.ValueKind != JsonValueKind.Object)
            return components;
        foreach (var member in root.EnumerateObject())
        {
            var (name, json) = (GoJsonText.NameOf(member), member.Value);
            if (Array.Find(Sections, each => each.Equals(name, StringComparison.OrdinalIgnoreCase)) is not { } section)
                continue;
            if (json.ValueKind == JsonValueKind.Null)
            {
                components = components.Where(entry => entry.Key.Item1 != section).ToDictionary();
                continue;
            }

            if (json.ValueKind != JsonValueKind.Object)
            {
                throw new ConfigurationException(
                    $"json: cannot unmarshal {GoJsonFields.KindOf(json)} into Go struct field jsonConfig.{section} of type config.jsonSection");
            }

            foreach (var component in json.EnumerateObject())
            {
                if (component.Value.ValueKind == JsonValueKind.Null)
                    components.Remove((section, component.Name));
                else
                    components[(section, component.Name)] = component.Value;
            }
        }

        return components;
    }

    private static JsonElement? Find(Schema schema, JsonElement root, Dictionary<(string, string), JsonElement> components) =>
        schema.IsTopLevel ? Member(root, schema.Name) : components.TryGetValue((schema.Section, schema.Name), out var json) ? json : null;

    private static ClusterConfiguration LoadRoot(JsonElement root, ConfigurationContext configurationContext, string? source)
    {
        var context = new LoadingContext(configurationContext) { IsFetched = source is not null };
        var components = ReadComponents(root);
        var unknown = new List<(string, string, JsonElement)>();
        if (Member(root, "cluster") is null)
        {
            throw new ConfigurationException(IsFlat(root)
                ? "old format: this is a configuration of version 0.0.12 or earlier. Run \"ipfs-cluster-service init\" to create a new one. "
                    + "To keep the peer's identity, copy \"id\" and \"private_key\" to identity.json first"
                : "cluster section failed to validate: cluster.listen_multiaddress is undefined");
        }

        var known = KnownComponents;
        foreach (var ((section, component), json) in components)
        {
            if (!known.Contains(section + "." + component))
                unknown.Add((section, component, json.Clone()));
        }

        var configuration = Build(context, schema => Find(schema, root, components), unknown) with
        {
            Source = source,
            UnreadSettings =
            [
                .. source is null ? [] : UnreadSettings.FindBesideSource(configurationContext.SourceFile),
                .. UnreadSettings.FindKeys(root),
                .. RepeatedKeys.Find(root),
                .. UnreadSettings.FindVariables(configurationContext.Environment.Keys),
            ],
            Present = components.Keys.Select(key => $"{key.Item1}.{key.Item2}").Where(known.Contains).ToHashSet(StringComparer.Ordinal),
        };

        // The publisher of the source could turn the retention off again, so it would protect nothing.
        if (source is not null && configuration.Replicas.MinRetention != GoDuration.Zero)
        {
            const string Warning = "replicas.min_retention is ignored in a downloaded configuration; set CLUSTER_REPLICAS_MINRETENTION";
            configuration = configuration with
            {
                Replicas = configuration.Replicas with { MinRetention = GoDuration.Zero },
                Log = [.. configuration.Log, new("WARN", "config", Warning)],
            };
        }

        var applied = ApplyEnvironment(configuration, configurationContext);
        return applied with { OverriddenSettings = VariableEffects.FindOverridden(configuration, applied, ReadGiven) };

        RawSettings? ReadGiven(Schema schema) =>
            Find(schema, root, components) is { } json && !(context.IsFetched && configurationContext.IgnoredSections.Contains(schema.Section))
                ? SettingsReader.Read(schema, json)
                : null;
    }

    private static readonly HashSet<string> KnownComponents =
        [.. ComponentList.Schemas.Where(static schema => !schema.IsTopLevel).Select(static schema => $"{schema.Section}.{schema.Name}")];

    // Keys of the only level that files of version 0.0.12 and earlier have.
    private static bool IsFlat(JsonElement root) =>
        Member(root, "cluster_multiaddress") is not null || Member(root, "api_listen_multiaddress") is not null || Member(root, "cluster_peers") is not null;

    private static ClusterConfiguration Build(
        LoadingContext context, Func<Schema, JsonElement?> json, IReadOnlyList<(string, string, JsonElement)> unknown)
    {
        return new ClusterConfiguration
        {
            Folder = context.Context.Folder,
            Cluster = Load<ClusterSection>(),
            Crdt = Load<CrdtSection>(),
            Raft = Load<RaftSection>(),
            RestApi = Load<RestApiSection>(),
            PinSvcApi = Load<PinSvcApiSection>(),
            IpfsProxy = Load<IpfsProxySection>(),
            IpfsHttp = Load<IpfsHttpSection>(),
            Stateless = Load<StatelessSection>(),
            PubsubMon = Load<PubsubMonSection>(),
            Balanced = Load<BalancedSection>(),
            Disk = Load<DiskSection>(),
            PinQueue = Load<PinQueueSection>(),
            Tags = Load<TagsSection>(),
            Metrics = Load<MetricsSection>(),
            Tracing = Load<TracingSection>(),
            Pebble = Load<PebbleSection>(),
            Badger = Load<BadgerSection>(),
            Badger3 = Load<Badger3Section>(),
            LevelDb = Load<LevelDbSection>(),
            Replicas = Load<ReplicasSection>(),
            Kubo = Load<KuboSection>(),
            Machine = Load<MachineSection>(),
            ContentApi = Load<ContentApiSection>(),
            Unknown = unknown,
            Log = context.Log,
        };

        T Load<T>()
            where T : ISection<T>
        {
            try
            {
                return SectionLoading.Load<T>(json(T.Schema), context);
            }
            catch (ConfigurationException e)
            {
                throw new ConfigurationException(e.Message, e) { Log = [.. context.Log, .. GetLogLines(T.Schema, e)] };
            }
        }
    }

    // Lines that v1.1.6 logs for an invalid section before the error.
    private static IEnumerable<ConfigurationLogLine> GetLogLines(Schema schema, ConfigurationException error)
    {
        var wrongKind = error.MistypedPath is not null;
        if (schema.Name == "cluster")
            return wrongKind ? [new("ERROR", "cluster", "Error unmarshaling cluster config")] : [];
        ConfigurationLogLine line = new("ERROR", "config", error.Message.TrimEnd('\n'));
        return wrongKind && schema.GoType == "common.jsonConfig"
            ? [new("ERROR", schema.Name, schema.Name + ": error unmarshaling config"), line]
            : [line];
    }
}
