using System.Text;
using static Cluster.Ctl.PinLists.PinListColumns;

namespace Cluster.Ctl.PinLists;

/// <summary>Parses a table with a column "cid", or lines with a CID and a name, as IPFS tools print them.</summary>
internal sealed class TextPinList(string text)
{
    private const int MaxTitleLines = 20;

    private static readonly char[] Separators = ['\t', ',', ';', '|', ' '];

    private readonly List<PinListItem> _items = [];
    private int _position;
    private int _line = 1;

    private ReadOnlySpan<char> CurrentLine =>
        text.AsSpan(_position, (text.IndexOf('\n', _position) is >= 0 and var end ? end : text.Length) - _position);

    public List<PinListItem> Parse()
    {
        var header = FindHeader();
        if (header is null)
            (_position, _line) = (0, 1);
        while (_position < text.Length)
        {
            // In a table, a name in the first column may begin with #.
            var isComment = CurrentLine.TrimStart() is ['#', ..]
                && (header is null or { CidColumn: 0 } || !HasTarget(CurrentLine.ToString()));
            if (isComment || CurrentLine.Trim().Trim(Separators).IsEmpty)
                ReadLine();
            else if (header is null or { Separator: ' ' })
                ReadPlainLine();
            else
                ReadRow(header);
        }

        return _items;
    }

    private static bool HasTarget(string line) => line.Split([.. Separators, '"']).Any(word => PinListItem.ParseTarget(word) is not null);

    private static bool? ParseMode(string word) => word switch { "direct" => true, "recursive" => false, _ => null };

    private static bool IsRemoteStatus(string word) => word.Trim().ToLowerInvariant() is "queued" or "pinning" or "pinned" or "failed";

    /// <summary>Skips titles and reads the header, if one comes before the first CID.</summary>
    private Header? FindHeader()
    {
        while (_position < text.Length && _line <= MaxTitleLines && CurrentLine.ToString() is var line && !HasTarget(line))
        {
            foreach (var separator in Separators[..^1])
            {
                if (!line.Split(separator).Select(Normalize).Any(PinListColumns.Cid.Contains))
                    continue;
                var (number, columns) = (_line, ReadFields(separator).ConvertAll(Normalize));
                return columns.Count(column => column == "cid") <= 1 && columns.Count(column => column == "name") <= 1
                    ? new(separator, columns)
                    : throw PinListItem.CreateError(number, "the header needs one column \"cid\", and at most one \"name\"");
            }

            if (ReadLine().Split(' ').Select(Normalize).Where(title => title.Length > 0).SequenceEqual(["cid", "name"]))
                return new(' ', ["cid", "name"]);
        }

        return null;
    }

    private void ReadRow(Header header)
    {
        var (line, fields) = (_line, ReadFields(header.Separator));
        if (fields.All(field => field.Length == 0) || fields.Select(Normalize).SequenceEqual(header.Columns))
            return;
        if (fields.Skip(header.Columns.Count).Any(field => field.Length > 0))
            throw PinListItem.CreateError(line, "the row has more fields than the header; put a name with separators in double quotes");
        var mode = Get(header.ModeColumn);
        if (mode != "indirect")
            _items.Add(PinListItem.Parse(line, Get(header.CidColumn), Get(header.NameColumn), ParseMode(mode)));

        string Get(int column) => fields.ElementAtOrDefault(column) ?? "";
    }

    private void ReadPlainLine()
    {
        var line = _line;
        if (TryReadToolLine() || TryReadNameFirst())
            return;
        var content = CurrentLine.Trim();
        var end = content.IndexOfAny(Separators) is >= 0 and var index ? index : content.Length;
        var separator = content[end..].TrimStart(' ') is [var next, ..] && Separators.Contains(next) ? next : ' ';
        var (target, name) = (content[..end].Trim('"').ToString(), content[end..].Trim().ToString());
        var item = PinListItem.Parse(line, target);
        if (separator == ' ')
        {
            ReadLine();
            var words = name.Split(' ', 2);
            if (words[0] == "indirect")
                return;
            if (words[0] is "recursive" or "direct")
            {
                _items.Add(item with { Name = words.ElementAtOrDefault(1) ?? "", IsDirect = words[0] == "direct" });
                return;
            }

            name = name.StartsWith('#') ? "" : name;
        }
        else
        {
            var fields = ReadFields(separator).SkipWhile(field => field.Length == 0).ToList();

            // A spreadsheet has saved the output of "ipfs pin remote ls" again.
            if (fields is [_, var status, _, ..] && IsRemoteStatus(status))
                fields.RemoveAt(1);
            name = fields.ElementAtOrDefault(1) ?? "";

            // In the text of our own "pin ls", a user's name with a line end could pass for a further CID.
            if (separator == '|' && fields is [_, _, "PIN", ..])
                throw PinListItem.CreateError(line, "this is the text form of 'pin ls'; list with --enc json instead");
            if (fields.Skip(2).Any(field => field.Length > 0))
                throw PinListItem.CreateError(line, "more than two columns need a header that names \"cid\" and \"name\"");
        }

        if (name.Length > 0 && (item.Target[0] == '/' || HasTarget(name)))
            throw PinListItem.CreateError(line, "it is unclear whether a name follows; write one item a line, or a header \"cid,name\"");
        _items.Add(item with { Name = name });
    }

    /// <summary>Reads a line of <c>ipfs add</c>, <c>ipfs pin add</c> or <c>ipfs pin remote ls</c>, if it is one.</summary>
    private bool TryReadToolLine()
    {
        var content = CurrentLine.TrimStart().ToString();
        var item = (content.Split('\t'), content.Split(' ', 3)) switch
        {
            ([var cid, var status, .. { Length: <= 1 } name], _) when IsRemoteStatus(status) => Create(cid, name),
            (_, ["added", var cid, .. var name]) => Create(cid, name) is { } added ? added with { IsAdded = true } : null,
            (_, ["pinned", var cid, "recursively" or "directly"]) when Create(cid, []) is { } pinned =>
                pinned with { IsDirect = content.EndsWith("directly", StringComparison.Ordinal) },
            _ => null,
        };
        if (item is null)
            return false;
        _items.Add(item);
        ReadLine();
        return true;

        // Kubo gives a nameless upload its CID as the name.
        PinListItem? Create(string cid, string[] name) => PinListItem.ParseTarget(cid) is { } target
            ? new(_line, target, name is [var given] && given != cid ? given.Trim() : "", null)
            : null;
    }

    /// <summary>Reads a row of two columns whose second one is the CID, if it is one.</summary>
    private bool TryReadNameFirst()
    {
        var content = CurrentLine.Trim();
        var last = content.LastIndexOfAny(Separators.AsSpan(..^1));
        if (last < 0 || PinListItem.ParseTarget(content[(last + 1)..].Trim().Trim('"').ToString()) is null
            || HasTarget(content[..last].ToString()))
        {
            return false;
        }

        var line = _line;
        _items.Add(ReadFields(content[last]) is [var name, var cid]
            ? PinListItem.Parse(line, cid, name)
            : throw PinListItem.CreateError(line, "more than two columns need a header that names \"cid\" and \"name\""));
        return true;
    }

    private string ReadLine()
    {
        var line = CurrentLine.ToString();
        _position += line.Length + 1;
        _line++;
        return line;
    }

    /// <summary>Reads a row of CSV, whose fields may span lines within quotes.</summary>
    private List<string> ReadFields(char separator)
    {
        var fields = new List<string>();
        do
        {
            while (_position < text.Length && text[_position] == ' ')
                _position++;
            var quoted = text.AsSpan(_position) is ['"', ..] ? ReadQuoted() : null;
            var length = text.AsSpan(_position).IndexOfAny(separator, '\n') is >= 0 and var end ? end : text.Length - _position;
            var plain = text.AsSpan(_position, length).Trim();
            if (quoted is not null && !plain.IsEmpty)
                throw PinListItem.CreateError(_line, "text follows a closing quote; write a quote within a field twice");
            fields.Add(quoted ?? plain.ToString());
            _position += length + 1;
        }
        while (_position <= text.Length && text[_position - 1] == separator);

        _line++;
        return fields;
    }

    private string ReadQuoted()
    {
        var (value, start) = (new StringBuilder(), _position);
        while (text.AsSpan(_position) is ['"', .. var rest])
        {
            var length = rest.IndexOf('"') is >= 0 and var end ? end : throw PinListItem.CreateError(_line, "a quote is never closed");
            value.Append(_position == start ? "" : "\"").Append(rest[..length]);
            _position += length + 2;
        }

        _line += text.AsSpan(start.._position).Count('\n');
        return value.ToString();
    }

    private sealed record Header(char Separator, List<string> Columns)
    {
        public int CidColumn { get; } = Find(Columns, PinListColumns.Cid);

        public int NameColumn { get; } = Find(Columns, PinListColumns.Name);

        public int ModeColumn { get; } = Find(Columns, ["mode", "type"]);

        private static int Find(List<string> columns, string[] titles) =>
            titles.Select(title => columns.IndexOf(title)).FirstOrDefault(index => index >= 0, -1);
    }
}
