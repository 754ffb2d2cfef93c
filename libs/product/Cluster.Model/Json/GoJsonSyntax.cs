using System.Runtime.CompilerServices;
using System.Text;
using System.Text.Json;
using System.Text.Unicode;
using Ipld;

namespace Cluster.Model;

/// <summary>Parses JSON with the error texts of Go's <c>encoding/json</c>.</summary>
public static class GoJsonSyntax
{
    /// <summary>Maximum nesting depth, as in Go.</summary>
    public const int MaxDepth = 10_000;

    private static readonly JsonDocumentOptions Options = new() { MaxDepth = MaxDepth };

    /// <summary>Parses a text. The caller disposes the document.</summary>
    /// <exception cref="FormatException">The text is not valid. The error is that of Go, for example <c>invalid character 'x' after
    /// top-level value</c>.</exception>
    public static JsonDocument Parse(ReadOnlyMemory<byte> json)
    {
        try
        {
            // Go replaces invalid UTF-8 with U+FFFD. .NET would fail only when the string is read.
            return JsonDocument.Parse(Utf8.IsValid(json.Span) ? json : Encoding.UTF8.GetBytes(Encoding.UTF8.GetString(json.Span)), Options);
        }
        catch (JsonException)
        {
            throw new FormatException(GetError(json.Span) ?? "invalid JSON");
        }
    }

    /// <summary>Returns Go's error for the text, or null if it is valid.</summary>
    public static string? GetError(ReadOnlySpan<byte> json)
    {
        var scan = new Scanner(json);
        return scan.Document();
    }

    /// <summary>Returns the line and column of the first syntax error, both from 1, or null if the text is valid.</summary>
    public static (int Line, int Column)? GetErrorPosition(string json)
    {
        var bytes = Encoding.UTF8.GetBytes(json);
        var scan = new Scanner(bytes);
        if (scan.Document() is null)
            return null;
        var before = Encoding.UTF8.GetString(bytes, 0, scan.Position).Replace("\r\n", "\n", StringComparison.Ordinal).Replace('\r', '\n');
        return (before.AsSpan().Count('\n') + 1, before.Length - before.LastIndexOf('\n'));
    }

    private ref struct Scanner(ReadOnlySpan<byte> text)
    {
        private const string UnexpectedEnd = "unexpected end of JSON input";

        private readonly ReadOnlySpan<byte> _text = text;
        private int _at;

        public readonly int Position => Math.Min(_at, _text.Length);

        public string? Document()
        {
            if (Value(0) is { } error)
                return error;
            Spaces();
            return _at < _text.Length ? Invalid("after top-level value") : null;
        }

        private string? Value(int depth)
        {
            if (depth > MaxDepth || !RuntimeHelpers.TryEnsureSufficientExecutionStack())
                return "exceeded max depth";
            Spaces();
            if (_at >= _text.Length)
                return UnexpectedEnd;
            switch (_text[_at])
            {
                case (byte)'{': return Object(depth);
                case (byte)'[': return Array(depth);
                case (byte)'"': return String();
                case (byte)'t': return Literal("true"u8);
                case (byte)'f': return Literal("false"u8);
                case (byte)'n': return Literal("null"u8);
                case (byte)'-' or (>= (byte)'0' and <= (byte)'9'): return Number();
                default: return Invalid("looking for beginning of value");
            }
        }

        private string? Object(int depth)
        {
            _at++;
            Spaces();
            if (Is('}'))
                return null;
            while (true)
            {
                Spaces();
                if (_at >= _text.Length)
                    return UnexpectedEnd;
                if (_text[_at] != '"')
                    return Invalid("looking for beginning of object key string");
                if (String() is { } badKey)
                    return badKey;
                Spaces();
                if (_at >= _text.Length)
                    return UnexpectedEnd;
                if (!Is(':'))
                    return Invalid("after object key");
                if (Value(depth + 1) is { } badValue)
                    return badValue;
                Spaces();
                if (_at >= _text.Length)
                    return UnexpectedEnd;
                if (Is('}'))
                    return null;
                if (!Is(','))
                    return Invalid("after object key:value pair");
            }
        }

        private string? Array(int depth)
        {
            _at++;
            Spaces();
            if (Is(']'))
                return null;
            while (true)
            {
                if (Value(depth + 1) is { } error)
                    return error;
                Spaces();
                if (_at >= _text.Length)
                    return UnexpectedEnd;
                if (Is(']'))
                    return null;
                if (!Is(','))
                    return Invalid("after array element");
            }
        }

        private string? String()
        {
            for (_at++; _at < _text.Length; _at++)
            {
                switch (_text[_at])
                {
                    case (byte)'"':
                        _at++;
                        return null;
                    case < 0x20:
                        return Invalid("in string literal");
                    case (byte)'\\':
                        if (++_at >= _text.Length)
                            return UnexpectedEnd;
                        if (_text[_at] == 'u')
                        {
                            for (var i = 0; i < 4; i++)
                            {
                                if (++_at >= _text.Length)
                                    return UnexpectedEnd;
                                if (!char.IsAsciiHexDigit((char)_text[_at]))
                                    return Invalid("in \\u hexadecimal character escape");
                            }
                        }
                        else if (!"\"\\/bfnrt"u8.Contains(_text[_at]))
                        {
                            return Invalid("in string escape code");
                        }

                        break;
                }
            }

            return UnexpectedEnd;
        }

        private string? Literal(ReadOnlySpan<byte> word)
        {
            for (var i = 0; i < word.Length; i++, _at++)
            {
                if (_at >= _text.Length)
                    return UnexpectedEnd;
                if (_text[_at] != word[i])
                    return Invalid($"in literal {Encoding.ASCII.GetString(word)} (expecting '{(char)word[i]}')");
            }

            return null;
        }

        private string? Number()
        {
            if (Is('-'))
            {
                if (_at >= _text.Length)
                    return UnexpectedEnd;
                if (!char.IsAsciiDigit((char)_text[_at]))
                    return Invalid("in numeric literal");
            }

            if (!Is('0'))
                Digits();
            if (Is('.'))
            {
                if (_at >= _text.Length)
                    return UnexpectedEnd;
                if (!Digits())
                    return Invalid("after decimal point in numeric literal");
            }

            if (Is('e') || Is('E'))
            {
                _ = Is('+') || Is('-');
                if (_at >= _text.Length)
                    return UnexpectedEnd;
                if (!Digits())
                    return Invalid("in exponent of numeric literal");
            }

            return null;
        }

        private bool Digits()
        {
            var start = _at;
            while (_at < _text.Length && char.IsAsciiDigit((char)_text[_at]))
                _at++;
            return _at > start;
        }

        private bool Is(char expected)
        {
            if (_at >= _text.Length || _text[_at] != expected)
                return false;
            _at++;
            return true;
        }

        private void Spaces()
        {
            while (_at < _text.Length && _text[_at] is (byte)' ' or (byte)'\t' or (byte)'\r' or (byte)'\n')
                _at++;
        }

        private readonly string Invalid(string context)
        {
            var octet = _text[_at];
            var quoted = octet switch
            {
                (byte)'\'' => "'\\''",
                (byte)'"' => "'\"'",
                // Go takes the byte as a code point and quotes that.
                _ => "'" + GoQuote.Quote([(char)octet])[1..^1].Replace("\\\"", "\"", StringComparison.Ordinal) + "'",
            };
            return $"invalid character {quoted} {context}";
        }
    }
}
