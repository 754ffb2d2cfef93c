using System.Text.Json;

namespace Cluster.Model.Configuration;

/// <summary>Finds keys and variables that no component reads: those of older versions, and misspelled ones.</summary>
internal static class UnreadSettings
{
    private const string Prefix = "CLUSTER_";
    private const string NoSuchKey = "there is no such key";

    /// <summary>Settings of older versions, with what has replaced them.</summary>
    private static readonly Dictionary<string, string> Removed = new(StringComparer.OrdinalIgnoreCase)
    {
        ["cluster.peers"] = "peers are named in cluster.peer_addresses or in the file \"peerstore\"",
        ["cluster.bootstrap"] = "peers are named in cluster.peer_addresses or in the file \"peerstore\"",
        ["cluster.replication_factor"] = "use cluster.replication_factor_min and cluster.replication_factor_max",
        ["cluster.ipfs_sync_interval"] = "the tracker follows the IPFS daemon; failed pins are retried every cluster.pin_recover_interval",
        ["api.restapi.listen_multiaddress"] = "use api.restapi.http_listen_multiaddress",
        ["api.ipfsproxy.proxy_listen_multiaddress"] = "use api.ipfsproxy.listen_multiaddress",
        ["api.ipfsproxy.proxy_read_timeout"] = "use api.ipfsproxy.read_timeout",
        ["api.ipfsproxy.proxy_read_header_timeout"] = "use api.ipfsproxy.read_header_timeout",
        ["api.ipfsproxy.proxy_write_timeout"] = "use api.ipfsproxy.write_timeout",
        ["api.ipfsproxy.proxy_idle_timeout"] = "use api.ipfsproxy.idle_timeout",
        ["ipfs_connector.ipfshttp.proxy_listen_multiaddress"] = "use api.ipfsproxy.listen_multiaddress",
        ["ipfs_connector.ipfshttp.proxy_read_timeout"] = "use api.ipfsproxy.read_timeout",
        ["ipfs_connector.ipfshttp.proxy_read_header_timeout"] = "use api.ipfsproxy.read_header_timeout",
        ["ipfs_connector.ipfshttp.proxy_write_timeout"] = "use api.ipfsproxy.write_timeout",
        ["ipfs_connector.ipfshttp.proxy_idle_timeout"] = "use api.ipfsproxy.idle_timeout",
        ["ipfs_connector.ipfshttp.pin_method"] = "content is always pinned with its progress",
        ["monitor.monbasic"] = "use monitor.pubsubmon",
        ["monitor.pubsubmon.failure_threshold"] = "a peer has failed when its metrics expire",
        ["pin_tracker.maptracker"] = "use pin_tracker.stateless",
        ["informer.numpin"] = "use informer.pinqueue",
    };

    /// <summary>Returns a line for each unread key of a <c>service.json</c> that has a value.</summary>
    public static IEnumerable<string> FindKeys(JsonElement root)
    {
        foreach (var section in root.EnumerateObject())
        {
            var name = GoJsonText.NameOf(section).ToLowerInvariant();
            var components = ComponentList.Schemas.Where(schema => schema.Section == name).ToArray();
            if (components is [{ IsTopLevel: true }])
            {
                foreach (var line in FindKeys(section.Value, components[0].Settings, name))
                    yield return line;
            }
            else if (components.Length == 0)
            {
                if (name != "source" && HasValue(section.Value))
                    yield return Describe(name, ExplainUnknown(name, ComponentList.Schemas.Select(static schema => schema.Section)));
            }
            else if (section.Value.ValueKind == JsonValueKind.Object)
            {
                foreach (var line in section.Value.EnumerateObject().SelectMany(component => FindInComponent(name, component, components)))
                    yield return line;
            }
        }
    }

    /// <summary>Returns a line for each variable that looks like a setting and is none.</summary>
    public static IEnumerable<string> FindVariables(IEnumerable<string> variables)
    {
        var known = ComponentList.Schemas.SelectMany(static schema => VariablesOf(schema.Settings, schema.EnvironmentPrefix)).ToHashSet(StringComparer.Ordinal);
        var spellings = known.ToLookup(Squeeze, StringComparer.Ordinal);
        // CLUSTER_BOOTSTRAP exists: the services get the value of --bootstrap in it.
        var removed = Removed.Where(static entry => entry.Key != "cluster.bootstrap")
            .ToLookup(static entry => VariableOf(entry.Key), static entry => entry.Value, StringComparer.Ordinal);
        foreach (var variable in variables.Where(name => name.StartsWith(Prefix, StringComparison.Ordinal) && !known.Contains(name)).Order(StringComparer.Ordinal))
        {
            if (removed[variable].FirstOrDefault() is { } reason)
                yield return Describe(variable, reason);
            else if (spellings[Squeeze(variable)].FirstOrDefault() is { } right)
                yield return Describe(variable, $"the variable is {right}");
            else if (FindMeantVariable(variable, known) is { } meant)
                yield return Describe(variable, $"there is no such variable. Did you mean {meant}?");
            else if (ComponentList.Schemas.Any(schema => schema.Section != "cluster" && variable.StartsWith(schema.EnvironmentPrefix + "_", StringComparison.Ordinal)))
                yield return Describe(variable, "there is no such variable");
        }
    }

    /// <summary>Returns a line for each key that a file has beside <c>source</c>.</summary>
    public static IEnumerable<string> FindBesideSource(string? file)
    {
        using var document = ConfigurationLoader.Parse(file ?? "{}");
        foreach (var member in document.RootElement.EnumerateObject().Where(static member => HasValue(member.Value)))
        {
            if (GoJsonText.NameOf(member) is var name && !name.Equals("source", StringComparison.OrdinalIgnoreCase))
                yield return Describe(name, "a file that has a source contributes nothing else, so use variables for local settings");
        }
    }

    internal static string Describe(string setting, string reason) => $"{setting} has no effect: {reason}";

    private static IEnumerable<string> FindInComponent(string section, JsonProperty component, Schema[] schemas)
    {
        var name = GoJsonText.NameOf(component);
        var path = section + "." + name;
        if (component.Value.ValueKind == JsonValueKind.Null)
            return [];
        if (schemas.FirstOrDefault(schema => schema.Name == name) is { } schema)
            return FindKeys(component.Value, schema.Settings, path);
        return
        [
            Describe(path, Removed.TryGetValue(path, out var reason) ? reason
                : schemas.FirstOrDefault(s => s.Name.Equals(name, StringComparison.OrdinalIgnoreCase)) is { } right ? $"the component is written \"{right.Name}\""
                : ExplainUnknown(name, schemas.Select(static s => s.Name))),
        ];
    }

    private static IEnumerable<string> FindKeys(JsonElement json, IReadOnlyList<Setting> settings, string path)
    {
        if (json.ValueKind != JsonValueKind.Object)
            yield break;
        foreach (var member in json.EnumerateObject())
        {
            var name = GoJsonText.NameOf(member);
            var here = path + "." + name;
            if (settings.FirstOrDefault(setting => setting.Key.Equals(name, StringComparison.OrdinalIgnoreCase)) is not { } known)
            {
                if (HasValue(member.Value))
                    yield return Describe(here, Removed.GetValueOrDefault(here) ?? ExplainUnknown(name, settings.Select(static setting => setting.Key)));
            }
            else if (known.Hidden == OmitWhen.Always && IneffectiveSettings.GetReason(here) is { } reason)
            {
                yield return Describe(here, reason);
            }
            else if (known.Kind == SettingKind.Group)
            {
                foreach (var line in FindKeys(member.Value, known.Members, here))
                    yield return line;
            }
        }
    }

    /// <summary>Names the key of the same place that differs by a slip, or else the places that have this very key.</summary>
    private static string ExplainUnknown(string name, IEnumerable<string> siblings)
    {
        if (siblings.FirstOrDefault(sibling => DiffersBySlip(Squeeze(name), Squeeze(sibling))) is { } meant)
            return $"{NoSuchKey}. Did you mean {meant}?";
        var places = ComponentList.Schemas
            .SelectMany(static schema => schema.GetPaths().Select(path => $"{schema.FullName}.{path}").Prepend(schema.FullName))
            .Where(path => $".{path}".EndsWith($".{name}", StringComparison.OrdinalIgnoreCase)).ToArray();
        return places.Length is > 0 and <= 3 ? $"{NoSuchKey} here. Did you mean {string.Join(" or ", places)}?" : NoSuchKey;
    }

    /// <summary>Other software has variables with our prefix too, so only a slip, or a long key without its component, counts.</summary>
    private static string? FindMeantVariable(string variable, IEnumerable<string> known)
    {
        const int MinSlipLength = 5;
        const int MinKeyLength = 10;
        var key = Squeeze(variable[Prefix.Length..]);
        return known.FirstOrDefault(each => key.Length >= MinSlipLength && DiffersBySlip(Squeeze(variable), Squeeze(each)))
            ?? known.FirstOrDefault(each => key.Length >= MinKeyLength && each.EndsWith("_" + key, StringComparison.Ordinal));
    }

    /// <summary>Returns whether two words differ at most by one letter that is added, missing, wrong or swapped with the next.</summary>
    private static bool DiffersBySlip(ReadOnlySpan<char> word, ReadOnlySpan<char> other)
    {
        var same = word.CommonPrefixLength(other);
        word = word[same..];
        other = other[same..];
        return word.IsEmpty || other.IsEmpty
            ? word.Length + other.Length <= 1
            : word[1..].SequenceEqual(other) || word.SequenceEqual(other[1..]) || word[1..].SequenceEqual(other[1..])
                || (word.Length > 1 && other.Length > 1 && word[0] == other[1] && word[1] == other[0] && word[2..].SequenceEqual(other[2..]));
    }

    private static bool HasValue(JsonElement json) => json.ValueKind switch
    {
        JsonValueKind.Null => false,
        JsonValueKind.String => GoJsonText.Of(json).Length > 0,
        JsonValueKind.Array => json.GetArrayLength() > 0,
        JsonValueKind.Object => json.EnumerateObject().Any(),
        _ => true,
    };

    private static IEnumerable<string> VariablesOf(IReadOnlyList<Setting> settings, string prefix) => settings.SelectMany(setting =>
        setting.Kind == SettingKind.Group ? VariablesOf(setting.Members, prefix + "_" + setting.EnvironmentName) : [prefix + "_" + setting.EnvironmentName]);

    private static string VariableOf(string path) => Prefix + string.Join('_', path.Split('.')[1..].Select(Squeeze));

    private static string Squeeze(string name) => name.Replace("_", string.Empty, StringComparison.Ordinal).ToUpperInvariant();
}
