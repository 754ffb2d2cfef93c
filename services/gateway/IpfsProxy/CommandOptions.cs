using System.Globalization;
using Cluster.Model;
using Ipld;

namespace Cluster.Gateway.IpfsProxy;

/// <summary>
/// Reads the options of an IPFS command as Kubo does. A missing one is null; an invalid one is a <see cref="ProxyException"/>.
/// </summary>
internal static class CommandOptions
{
    public static string? GetOption(this GoQuery query, string name, string? shortName = null)
    {
        string? found = null;
        foreach ((string key, string value) in query.Pairs)
        {
            if (key != name && key != shortName)
                continue;
            if (found is not null && found != value)
                throw new ProxyException(400, $"the option \"{name}\" has several values");
            found = value;
        }

        return found;
    }

    public static bool? GetFlag(this GoQuery query, string name, string? shortName = null) =>
        query.GetOption(name, shortName) is { } text ? ParseFlag(text) ?? throw CreateError(name, text, "bool") : null;

    /// <summary>Returns null for a text that is no boolean.</summary>
    public static bool? ParseFlag(string text) => text.ToUpperInvariant() switch
    {
        "" or "1" or "T" or "TRUE" => true,
        "0" or "F" or "FALSE" => false,
        _ => null,
    };

    public static int? GetNumber(this GoQuery query, string name) => query.GetOption(name) switch
    {
        null => null,
        var text when int.TryParse(text, NumberStyles.AllowLeadingSign, CultureInfo.InvariantCulture, out int number) => number,
        var text => throw CreateError(name, text, "int"),
    };

    /// <summary>Reads the name or the prefix of a multibase.</summary>
    public static MultibaseEncoding? GetBase(this GoQuery query, string name)
    {
        if (query.GetOption(name) is not { Length: > 0 } text)
            return null;
        foreach (MultibaseEncoding encoding in Enum.GetValues<MultibaseEncoding>())
        {
            if (encoding != MultibaseEncoding.Identity
                && (text == Multibase.NameOf(encoding) || text == char.ConvertFromUtf32((int)encoding)))
                return encoding;
        }

        throw CreateError(name, text, "multibase");
    }

    private static ProxyException CreateError(string name, string text, string type) =>
        new(400, $"could not convert value \"{text}\" to type \"{type}\" (for option \"-{name}\")");
}
