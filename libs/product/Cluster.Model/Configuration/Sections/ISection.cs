using System.Text.Json;

namespace Cluster.Model.Configuration;

/// <summary>A component of <c>service.json</c> with typed settings, which is created from raw settings and converted back to them.</summary>
internal interface ISection<TSelf>
    where TSelf : ISection<TSelf>
{
    static abstract Schema Schema { get; }

    /// <summary>The settings of a component that is not in the file.</summary>
    static abstract TSelf CreateDefault(LoadingContext context);

    /// <summary>Overrides these settings with raw ones and validates the result.</summary>
    /// <exception cref="ConfigurationException">A setting is invalid.</exception>
    TSelf Apply(RawSettings raw, LoadingContext context);

    RawSettings ToRaw();
}

/// <summary>Environment of a component while it is loaded.</summary>
internal sealed class LoadingContext(ConfigurationContext context)
{
    public ConfigurationContext Context { get; } = context;

    /// <summary>Whether the settings come from a URL, which the operator of this machine may not control.</summary>
    public bool IsFetched { get; init; }

    public List<ConfigurationLogLine> Log { get; } = [];

    /// <summary>Returns the absolute path for a path in the file, which is relative to the configuration directory.</summary>
    public string InFolder(string name) => Combine(Context.Folder, name);

    public static string Combine(string folder, string name) =>
        name.StartsWith('/') ? name : folder.TrimEnd('/') + (name.Length == 0 ? string.Empty : "/" + name);
}

/// <summary>Loads components.</summary>
internal static class SectionLoading
{
    /// <summary>Loads a component from the file. It has the defaults if it is missing or <c>null</c>.</summary>
    public static T Load<T>(JsonElement? json, LoadingContext context)
        where T : ISection<T>
    {
        var defaults = T.CreateDefault(context);
        if (json is not { ValueKind: not JsonValueKind.Null } present)
            return defaults;
        if (context.IsFetched && context.Context.IgnoredSections.Contains(T.Schema.Section))
            return defaults;
        RawSettings raw;
        try
        {
            raw = SettingsReader.Read(T.Schema, present);
        }
        catch (ConfigurationException e)
        {
            throw T.Schema.Name switch
            {
                "crdt" when e.MistypedPath == "max_history_bytes" =>
                    new ConfigurationException(CrdtSection.MaxHistoryBytesError, e),

                // v1.1.6 omits the reason here.
                "crdt" => new ConfigurationException("error unmarshaling crdt config", e),
                _ => e,
            };
        }

        if (context.IsFetched)
            FetchedPathValidator.Validate(T.Schema, raw, context);
        return defaults.Apply(raw, context);
    }

    /// <summary>Applies the environment variables to a component.</summary>
    public static T ApplyEnvironment<T>(T section, LoadingContext context)
        where T : ISection<T>
    {
        var raw = section.ToRaw();
        return SettingsEnvironment.Overwrite(T.Schema, raw, context.Context.Environment) ? section.Apply(raw, context) : section;
    }
}
