using System.Globalization;
using System.Text;
using System.Text.Json;

namespace Cluster.Model;

/// <summary>Reads the text of JSON strings. Invalid Unicode becomes U+FFFD, as in Go.</summary>
internal static class GoJsonText
{
    public static string Of(JsonElement value)
    {
        try
        {
            return value.GetString() ?? string.Empty;
        }
        catch (InvalidOperationException)
        {
            return Lenient(value.GetRawText());
        }
    }

    public static string NameOf(JsonProperty member)
    {
        try
        {
            return member.Name;
        }
        catch (InvalidOperationException)
        {
            return "\ufffd";
        }
    }

    // Only for strings that .NET rejects: lone surrogates in escapes, and invalid UTF-8.
    private static string Lenient(string raw)
    {
        var text = new StringBuilder(raw.Length);
        for (var i = 1; i < raw.Length - 1; i++)
        {
            if (raw[i] != '\\')
            {
                text.Append(raw[i]);
                continue;
            }

            i++;
            switch (raw[i])
            {
                case 'b': text.Append('\b'); break;
                case 'f': text.Append('\f'); break;
                case 'n': text.Append('\n'); break;
                case 'r': text.Append('\r'); break;
                case 't': text.Append('\t'); break;
                case 'u':
                    text.Append((char)ushort.Parse(raw.AsSpan(i + 1, 4), NumberStyles.HexNumber, CultureInfo.InvariantCulture));
                    i += 4;
                    break;
                default: text.Append(raw[i]); break;
            }
        }

        var runes = new StringBuilder(text.Length);
        foreach (var rune in text.ToString().EnumerateRunes())
            runes.Append(rune);
        return runes.ToString();
    }
}
