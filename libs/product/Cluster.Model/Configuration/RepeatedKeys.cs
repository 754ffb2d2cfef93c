using System.Text.Json;
using Ipld;

namespace Cluster.Model.Configuration;

/// <summary>Finds the parts of a <c>service.json</c> that a later one of the same name replaces.</summary>
internal static class RepeatedKeys
{
    public static IEnumerable<string> Find(JsonElement root)
    {
        foreach (var section in GroupMembers([root], StringComparer.OrdinalIgnoreCase))
        {
            var schemas = ComponentList.Schemas.Where(schema => schema.Section.Equals(section.Key, StringComparison.OrdinalIgnoreCase));
            var lines = schemas.ToArray() switch
            {
                [] => FindReplaced(section.Key, section),
                [{ IsTopLevel: true } schema] => FindInComponent(schema, section),
                var components when !section.SkipWhile(IsNull).Any(IsNull) =>
                    from component in GroupMembers(section, StringComparer.Ordinal)
                    join schema in components on component.Key equals schema.Name
                    from line in FindInComponent(schema, component)
                    select line,
                _ => FindReplaced(section.Key, section),
            };
            foreach (var line in lines)
                yield return line;
        }
    }

    private static IEnumerable<string> FindInComponent(Schema schema, IEnumerable<JsonElement> versions) =>
        FindReplaced(schema.FullName, versions).Concat(FindInGroup(schema.FullName, schema.Settings, [versions.Last()]));

    /// <summary>Groups and maps that occur twice are merged, and a setting that is <c>null</c> replaces nothing.</summary>
    private static IEnumerable<string> FindInGroup(string path, IReadOnlyList<Setting> settings, IEnumerable<JsonElement> versions) =>
        from member in GroupMembers(versions, StringComparer.OrdinalIgnoreCase)
        let here = $"{path}.{member.Key}"
        from line in settings.FirstOrDefault(setting => setting.Key.Equals(member.Key, StringComparison.OrdinalIgnoreCase)) switch
        {
            null => [],
            { Kind: SettingKind.Group } known => FindInGroup(here, known.Members, member),
            { Kind: SettingKind.Map or SettingKind.ListMap } =>
                GroupMembers(member, StringComparer.Ordinal).SelectMany(entry => FindReplaced($"{here}.{entry.Key}", entry)),
            _ => FindReplaced(here, member.Where(static value => value.ValueKind != JsonValueKind.Null)),
        }
        select line;

    private static IEnumerable<string> FindReplaced(string path, IEnumerable<JsonElement> versions) =>
        versions.ToArray() is [.. var earlier, var last]
        && earlier.Any(value => value.ValueKind != JsonValueKind.Null && value.GetRawText() != last.GetRawText())
            ? [UnreadSettings.Describe(
                $"the first {path}", $"it is repeated further down, and only the last one counts{Advise(earlier, last)}")]
            : [];

    /// <summary>Names the keys whose values are dropped, but not the values, which may be secrets.</summary>
    private static string Advise(JsonElement[] earlier, JsonElement last)
    {
        var kept = GroupMembers([last], StringComparer.OrdinalIgnoreCase)
            .ToDictionary(static key => key.Key, static key => key.Last().GetRawText(), StringComparer.OrdinalIgnoreCase);
        var dropped = GroupMembers(earlier, StringComparer.OrdinalIgnoreCase)
            .Where(key => kept.GetValueOrDefault(key.Key) != key.Last().GetRawText()).Select(static key => GoQuote.Quote(key.Key));
        return string.Join(", ", dropped) is { Length: > 0 } keys ? $". Move {keys} there" : "";
    }

    private static bool IsNull(JsonElement json) => json.ValueKind == JsonValueKind.Null;

    private static IEnumerable<IGrouping<string, JsonElement>> GroupMembers(IEnumerable<JsonElement> objects, StringComparer names) =>
        objects.Where(static json => json.ValueKind == JsonValueKind.Object).SelectMany(static json => json.EnumerateObject())
            .GroupBy(static member => GoJsonText.NameOf(member), static member => member.Value, names);
}
