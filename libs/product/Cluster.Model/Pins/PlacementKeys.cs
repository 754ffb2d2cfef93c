namespace Cluster.Model;

/// <summary>The metadata keys that hold the placement rule of a pin. Older peers store them like any other metadata.</summary>
public static class PlacementKeys
{
    /// <summary>The key for the tags that every holder must have, such as <c>region=eu,disk=ssd</c>.</summary>
    public const string Only = "placement-only";

    /// <summary>The key for the names of the tags in which all holders must differ, such as <c>org</c>.</summary>
    public const string OnePer = "placement-one-per";

    /// <summary>The value that removes a key from a pin.</summary>
    public const string None = "none";

    /// <summary>Returns whether metadata has one of the keys, with any value.</summary>
    public static bool AreIn(Metadata? metadata) => metadata is not null && (metadata.ContainsKey(Only) || metadata.ContainsKey(OnePer));

    /// <summary>Returns false for nearly every encoded pin without the keys, which saves decoding it.</summary>
    public static bool MayBeIn(ReadOnlySpan<byte> record) => record.IndexOf("placement-on"u8) >= 0;

    /// <summary>Returns a pin in which each key has the value of the first source that has it, unless that is <c>none</c>.</summary>
    public static Pin Apply(Pin pin, params ReadOnlySpan<Metadata?> sources)
    {
        Dictionary<string, string>? rule = AreIn(pin.Options.Metadata) ? [] : null;
        foreach (var source in sources)
        {
            if (!AreIn(source))
                continue;
            foreach (var (key, value) in source!.Where(IsRuleEntry))
                (rule ??= []).TryAdd(key, value);
        }

        if (rule is null)
            return pin;
        var others = (pin.Options.Metadata ?? Metadata.Empty).Where(static entry => !IsRuleEntry(entry));
        var metadata = Metadata.From(others.Concat(rule.Where(static entry => entry.Value != None)));
        return pin with { Options = pin.Options with { Metadata = metadata.Count > 0 ? metadata : null } };
    }

    /// <summary>Returns whether an entry of metadata is a part of a rule.</summary>
    public static bool IsRuleEntry(KeyValuePair<string, string> entry) => entry.Key is Only or OnePer;
}
