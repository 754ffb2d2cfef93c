using System.Globalization;
using System.Text.Json;

namespace Cluster.Model.Configuration;

/// <summary>
/// Reads the JSON of a component by the rules of Go: keys are case-insensitive, the last duplicate counts except that objects are
/// merged, and <c>null</c> is Go's zero value.
/// </summary>
internal static class SettingsReader
{
    /// <exception cref="ConfigurationException">A value has the wrong type. The text names the key like Go does.</exception>
    public static RawSettings Read(Schema schema, JsonElement json)
    {
        var raw = new RawSettings();
        ConfigurationException? error = null;
        if (json.ValueKind != JsonValueKind.Object)
            throw new ConfigurationException($"json: cannot unmarshal {GoJsonFields.KindOf(json)} into Go value of type {schema.GoType}") { MistypedPath = "" };
        ReadMembers(raw, schema.Settings, schema.GoType.Split('.')[^1], string.Empty, json, ref error);
        return error is null ? raw : throw error;
    }

    private static void ReadMembers(
        RawSettings raw, IReadOnlyList<Setting> settings, string goType, string path, JsonElement json, ref ConfigurationException? error)
    {
        foreach (var member in json.EnumerateObject())
        {
            var name = GoJsonText.NameOf(member);
            foreach (var setting in settings)
            {
                if (!setting.Key.Equals(name, StringComparison.OrdinalIgnoreCase))
                    continue;
                var here = path.Length == 0 ? setting.Key : path + "." + setting.Key;
                if (member.Value.ValueKind == JsonValueKind.Null)
                    break;
                if (setting.Kind == SettingKind.Group)
                {
                    if (member.Value.ValueKind != JsonValueKind.Object)
                    {
                        SetTypeError(ref error, goType, here, GoJsonFields.KindOf(member.Value), setting.GoType);
                        break;
                    }

                    raw[here] = true;
                    ReadMembers(raw, setting.Members, setting.GoType.Split('.')[^1], here, member.Value, ref error);
                    break;
                }

                ReadValue(raw, setting, goType, here, member.Value, ref error);
                break;
            }
        }
    }

    private static void ReadValue(RawSettings raw, Setting setting, string goType, string path, JsonElement value, ref ConfigurationException? error)
    {
        var text = value.ValueKind == JsonValueKind.String;
        var number = value.ValueKind == JsonValueKind.Number;
        switch (setting.Kind)
        {
            case SettingKind.Text when text:
                raw[path] = GoJsonText.Of(value);
                break;
            case SettingKind.Boolean when value.ValueKind is JsonValueKind.True or JsonValueKind.False:
                raw[path] = value.GetBoolean();
                break;
            case SettingKind.Integer when number:
                if (long.TryParse(value.GetRawText(), NumberStyles.AllowLeadingSign, CultureInfo.InvariantCulture, out var integer))
                    raw[path] = integer;
                else
                    SetTypeError(ref error, goType, path, "number " + value.GetRawText(), "int");
                break;
            case SettingKind.Unsigned when number:
                if (ulong.TryParse(value.GetRawText(), NumberStyles.None, CultureInfo.InvariantCulture, out var unsigned))
                    raw[path] = unsigned;
                else
                    SetTypeError(ref error, goType, path, "number " + value.GetRawText(), "uint64");
                break;
            case SettingKind.Float when number:
                raw[path] = value.GetDouble();
                break;
            case SettingKind.TextOrList when text:
                raw[path] = GoJsonText.Of(value) is { Length: > 0 } one ? new[] { one } : Array.Empty<string>();
                break;
            case SettingKind.List or SettingKind.TextOrList when value.ValueKind == JsonValueKind.Array:
                raw[path] = Texts(goType, path, value, ref error);
                break;
            case SettingKind.Map when value.ValueKind == JsonValueKind.Object:
                var map = raw[path] as Dictionary<string, string> ?? new(StringComparer.Ordinal);
                foreach (var entry in value.EnumerateObject())
                    map[GoJsonText.NameOf(entry)] = OneText(goType, path, entry.Value, ref error);
                raw[path] = map;
                break;
            case SettingKind.ListMap when value.ValueKind == JsonValueKind.Object:
                var lists = raw[path] as Dictionary<string, IReadOnlyList<string>> ?? new(StringComparer.Ordinal);
                foreach (var entry in value.EnumerateObject())
                {
                    if (entry.Value.ValueKind is JsonValueKind.Array)
                        lists[GoJsonText.NameOf(entry)] = Texts(goType, path, entry.Value, ref error);
                    else if (entry.Value.ValueKind != JsonValueKind.Null)
                        SetTypeError(ref error, goType, path, GoJsonFields.KindOf(entry.Value), "[]string");
                }

                raw[path] = lists;
                break;
            case SettingKind.Floats when value.ValueKind == JsonValueKind.Array:
                raw[path] = value.EnumerateArray().Select(item => item.ValueKind == JsonValueKind.Number ? item.GetDouble() : 0).ToArray();
                break;
            case SettingKind.Json:
                raw[path] = value.Clone();
                break;
            case SettingKind.Text when setting.Choices.Length > 0:
                error ??= new($"{goType}.{path} must be a string; use {setting.Choices}") { MistypedPath = path };
                break;
            default:
                SetTypeError(ref error, goType, path, GoJsonFields.KindOf(value), GoTypeOf(setting.Kind));
                break;
        }
    }

    private static string[] Texts(string goType, string path, JsonElement array, ref ConfigurationException? error)
    {
        var texts = new string[array.GetArrayLength()];
        var i = 0;
        foreach (var item in array.EnumerateArray())
            texts[i++] = OneText(goType, path, item, ref error);
        return texts;
    }

    private static string OneText(string goType, string path, JsonElement value, ref ConfigurationException? error)
    {
        if (value.ValueKind == JsonValueKind.String)
            return GoJsonText.Of(value);
        if (value.ValueKind != JsonValueKind.Null)
            SetTypeError(ref error, goType, path, GoJsonFields.KindOf(value), "string");
        return string.Empty;
    }

    private static string GoTypeOf(SettingKind kind) => kind switch
    {
        SettingKind.Boolean => "bool",
        SettingKind.Integer => "int",
        SettingKind.Unsigned => "uint64",
        SettingKind.Float => "float64",
        SettingKind.List => "[]string",
        SettingKind.Map => "map[string]string",
        SettingKind.ListMap => "map[string][]string",
        SettingKind.Floats => "[]float64",
        _ => "string",
    };

    private static void SetTypeError(ref ConfigurationException? error, string goType, string path, string kind, string expected) =>
        error ??= new($"json: cannot unmarshal {kind} into Go struct field {goType}.{path} of type {expected}") { MistypedPath = path };
}
