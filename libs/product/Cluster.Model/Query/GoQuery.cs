using System.Globalization;
using System.Text;
using Ipld;

namespace Cluster.Model;

/// <summary>
/// The parameters of a URL, parsed and written like Go's <c>url.Values</c>: of a repeated name the first value counts, and pairs with a
/// semicolon or an invalid escape are dropped and reported in <see cref="Error"/>.
/// </summary>
public sealed class GoQuery
{
    private readonly List<KeyValuePair<string, string>> _pairs = [];

    /// <summary>Go's error for the first dropped pair, or null.</summary>
    public string? Error { get; private set; }

    /// <summary>All pairs in the order of the URL.</summary>
    public IReadOnlyList<KeyValuePair<string, string>> Pairs => _pairs;

    /// <summary>Parses a query. A leading question mark is skipped.</summary>
    public static GoQuery Parse(string query)
    {
        ArgumentNullException.ThrowIfNull(query);
        var parsed = new GoQuery();
        var rest = query.StartsWith('?') ? query.AsSpan(1) : query;
        foreach (var range in rest.Split('&'))
        {
            var pair = rest[range];
            if (pair.IsEmpty)
                continue;
            if (pair.Contains(';'))
            {
                parsed.Error ??= "invalid semicolon separator in query";
                continue;
            }

            var equals = pair.IndexOf('=');
            var name = equals < 0 ? pair : pair[..equals];
            var value = equals < 0 ? default : pair[(equals + 1)..];
            if (!TryUnescape(name, out var key, out var reason) || !TryUnescape(value, out var text, out reason))
            {
                parsed.Error ??= reason;
                continue;
            }

            parsed._pairs.Add(new(key, text));
        }

        return parsed;
    }

    /// <summary>Returns the first value of a name, or an empty string.</summary>
    public string Get(string name)
    {
        foreach (var (key, value) in _pairs)
        {
            if (key == name)
                return value;
        }

        return string.Empty;
    }

    public bool Has(string name) => _pairs.Exists(pair => pair.Key == name);

    /// <summary>Adds a value.</summary>
    public GoQuery Add(string name, string value)
    {
        _pairs.Add(new(name, value));
        return this;
    }

    /// <summary>Replaces all values of a name.</summary>
    public GoQuery Set(string name, string value)
    {
        _pairs.RemoveAll(pair => pair.Key == name);
        return Add(name, value);
    }

    /// <summary>Returns the query sorted by name, with the escapes of Go's <c>QueryEscape</c>.</summary>
    public override string ToString()
    {
        var text = new StringBuilder();
        foreach (var (name, value) in _pairs.OrderBy(pair => pair.Key, Comparer<string>.Create(Utf8Comparer.Compare)))
        {
            if (text.Length > 0)
                text.Append('&');
            text.Append(Escape(name)).Append('=').Append(Escape(value));
        }

        return text.ToString();
    }

    /// <summary>Escapes everything except <c>A-Z a-z 0-9 - _ . ~</c> as <c>%XX</c>, and a space as <c>+</c>.</summary>
    public static string Escape(string text)
    {
        ArgumentNullException.ThrowIfNull(text);
        var escaped = new StringBuilder(text.Length);
        foreach (var octet in Encoding.UTF8.GetBytes(text))
        {
            if (char.IsAsciiLetterOrDigit((char)octet) || octet is (byte)'-' or (byte)'_' or (byte)'.' or (byte)'~')
                escaped.Append((char)octet);
            else if (octet == ' ')
                escaped.Append('+');
            else
                escaped.Append('%').Append(octet.ToString("X2", CultureInfo.InvariantCulture));
        }

        return escaped.ToString();
    }

    /// <summary>Reverses <see cref="Escape"/>. Invalid UTF-8 becomes U+FFFD.</summary>
    public static bool TryUnescape(ReadOnlySpan<char> text, out string unescaped, out string? reason)
    {
        reason = null;
        if (text.IndexOfAny('%', '+') < 0)
        {
            unescaped = text.ToString();
            return true;
        }

        unescaped = string.Empty;
        var source = Encoding.UTF8.GetBytes(text.ToString());
        var target = new byte[source.Length];
        var length = 0;
        for (var i = 0; i < source.Length; i++)
        {
            switch (source[i])
            {
                case (byte)'+':
                    target[length++] = (byte)' ';
                    break;
                case (byte)'%':
                    if (i + 2 >= source.Length || !char.IsAsciiHexDigit((char)source[i + 1]) || !char.IsAsciiHexDigit((char)source[i + 2]))
                    {
                        reason = "invalid URL escape "
                            + GoQuote.Quote(Encoding.UTF8.GetString(source.AsSpan(i, Math.Min(3, source.Length - i))));
                        return false;
                    }

                    target[length++] = (byte)(Convert.FromHexString([(char)source[i + 1], (char)source[i + 2]])[0]);
                    i += 2;
                    break;
                default:
                    target[length++] = source[i];
                    break;
            }
        }

        unescaped = Encoding.UTF8.GetString(target.AsSpan(0, length));
        return true;
    }
}
