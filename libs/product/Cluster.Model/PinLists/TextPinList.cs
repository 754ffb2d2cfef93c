using System.Text;
using static Cluster.Model.PinLists.PinListColumns;

namespace Cluster.Model.PinLists;

/// <summary>Parses a table with a column "cid", or lines with a CID and a name, as IPFS tools print them.</summary>
/// <remarks>A word that may be a name or a keyword is judged by all lines of the list.</remarks>
internal sealed class TextPinList(string text, PinListFormat format)
{
    private const int MaxTitleLines = 20;

    private static readonly char[] Separators = ['\t', ',', ';', '|', ' '];

    private readonly List<PinListItem> _items = [];

    /// <summary>The lines with a CID and perhaps further words, which stand as their names until the format is known.</summary>
    private readonly List<PinListItem> _spaced = [];

    /// <summary>The rows with what stands in their column "type".</summary>
    private readonly List<(PinListItem Item, string Type)> _rows = [];

    /// <summary>The lines whose only word is a status of <c>ipfs pin remote ls</c>, which stands as their name.</summary>
    private readonly List<PinListItem> _statuses = [];

    private int _statusCount;
    private int _nameFirstCount;
    private int? _doubtfulComment;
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
            if (isComment && header is null && CurrentLine.TrimStart() is ['#', not (' ' or '\t' or '#'), ..] && FindLastColumn() >= 0)
                _doubtfulComment ??= _line;
            if (isComment || CurrentLine.Trim().Trim(Separators).IsEmpty)
                ReadLine();
            else if (header is null or { Separator: ' ' })
                ReadPlainLine();
            else if (CurrentLine.Count('"') % 2 == 0 && TryReadHeader() is { } next)
                header = next;
            else
                ReadRow(header);
        }

        if (_doubtfulComment is { } comment && (_nameFirstCount > 0 || _items.Count + _spaced.Count + _statuses.Count == 0))
            throw PinListItem.CreateError(comment, "it is unclear whether this is a comment; put a space after #, or the name in quotes");
        var isRemoteList = _statusCount == _items.Count && _spaced.Count == 0;
        var known = header is null ? format : PinListFormat.Names;
        _items.AddRange(_statuses.Select(item => isRemoteList ? item with { Name = "" } : item));
        _items.AddRange([.. PinLsLine.Resolve(_spaced, known, hasOtherLines: _items.Count > 0).OfType<PinListItem>()]);

        // A spreadsheet may use its column "type" for something else.
        var hasModes = _rows.TrueForAll(static row => row.Type is "" or "recursive" or "direct" or "indirect");
        _items.AddRange(_rows.Where(row => !hasModes || row.Type != "indirect")
            .Select(row => row.Item with { IsDirect = hasModes ? ParseMode(row.Type) : null }));
        return [.. _items.OrderBy(static item => item.Line)];
    }

    /// <summary>Rejects a name that may be a further item, or the rest of a path.</summary>
    /// <param name="item">The item.</param>
    /// <param name="hasClearEnd">Whether the separator after a path cannot be a part of it.</param>
    public static PinListItem CheckName(PinListItem item, bool hasClearEnd = false)
    {
        const string Unclear = "it is unclear whether a name follows";
        if (HasTarget(item.Name))
            throw PinListItem.CreateError(item.Line, $"{Unclear}; write one item a line, or a header \"cid,name\"");

        // Only the names of files can contain separators. A CID and /ipns/NAME have none.
        return item.Name.Length > 0 && item.Target.AsSpan().Count('/') > 2 && !hasClearEnd
            ? throw PinListItem.CreateError(item.Line, $"{Unclear} or the path goes on; put the path in double quotes")
            : item;
    }

    /// <summary>Returns the end of the path with which a line begins, if quotes or a tab mark it.</summary>
    private static int? FindPathEnd(string content)
    {
        var end = content is ['"', ..] ? content.IndexOf('"', 1) + 1 : content.IndexOf('\t', StringComparison.Ordinal);
        var isMarked = end > 0 && (end == content.Length || Separators.Contains(content[end]));
        return isMarked && PinListItem.ParseTarget(content[..end].Trim('"')) is ['/', ..] ? end : null;
    }

    /// <summary>Returns whether the words after a CID are a comment. "#1 hit" and "#summer.jpg" are names.</summary>
    private static bool IsComment(string words) => words switch
    {
        "#" or ['#', ' ' or '\t' or '#', ..] => true,
        ['#', var next, ..] => !char.IsDigit(next) && Path.GetExtension(words.Split(' ')[^1]).Length is < 2 or > 5,
        _ => false,
    };

    private static bool HasTarget(string line) => line.Split([.. Separators, '"']).Any(word => PinListItem.ParseTarget(word) is not null);

    private static bool? ParseMode(string word) => word switch { "direct" => true, "recursive" => false, _ => null };

    private static bool IsRemoteStatus(string word) => word.Trim().ToLowerInvariant() is "queued" or "pinning" or "pinned" or "failed";

    /// <summary>Skips titles and reads the header, if one comes before the first CID.</summary>
    private Header? FindHeader()
    {
        while (_position < text.Length && _line <= MaxTitleLines && !HasTarget(CurrentLine.ToString()))
        {
            if (TryReadHeader() is { } header)
                return header;
            if (ReadLine().Split(' ').Select(Normalize).Where(title => title.Length > 0).SequenceEqual(["cid", "name"]))
                return new(' ', ["cid", "name"]);
        }

        return null;
    }

    /// <summary>Reads the line if it is the header of a table. Tables that were joined each have their own.</summary>
    private Header? TryReadHeader()
    {
        var line = CurrentLine.ToString();
        if (HasTarget(line))
            return null;
        foreach (var separator in Separators[..^1])
        {
            if (!line.Split(separator).Select(Normalize).Any(PinListColumns.Cid.Contains))
                continue;
            var (number, columns) = (_line, ReadFields(separator).ConvertAll(Normalize));
            return columns.Count(column => column == "cid") <= 1 && columns.Count(column => column == "name") <= 1
                ? new(separator, columns)
                : throw PinListItem.CreateError(number, "the header needs one column \"cid\", and at most one \"name\"");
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
        _rows.Add((PinListItem.Parse(line, Get(header.CidColumn), Get(header.NameColumn)), Get(header.ModeColumn)));

        string Get(int column) => fields.ElementAtOrDefault(column) ?? "";
    }

    private void ReadPlainLine()
    {
        var line = _line;
        if (TryReadToolLine() || TryReadNameFirst())
            return;
        var content = CurrentLine.Trim();
        var pathEnd = FindPathEnd(content.ToString());
        var end = pathEnd ?? (content.IndexOfAny(Separators) is >= 0 and var index ? index : content.Length);
        var separator = content[end..].TrimStart(' ') is [var next, ..] && Separators.Contains(next) ? next : ' ';
        var (target, name) = (content[..end].Trim('"').ToString(), content[end..].Trim().ToString());
        var item = PinListItem.Parse(line, target);
        if (separator == ' ')
        {
            ReadLine();
            item = item with { Name = IsComment(name) ? "" : name };

            // A link has no spaces, and "ipfs pin ls" prints no paths.
            var hasClearEnd = pathEnd is not null || target.Contains("://", StringComparison.Ordinal);
            if (item is { Name.Length: > 0, Target: ['/', ..] } && hasClearEnd)
                _items.Add(CheckName(item, hasClearEnd));
            else
                _spaced.Add(item);
            return;
        }

        var fields = ReadFields(separator).SkipWhile(field => field.Length == 0).ToList();

        // In the text of our own "pin ls", a user's name with a line end could pass for a further CID.
        if (separator == '|' && fields is [_, _, "PIN", ..])
            throw PinListItem.CreateError(line, "this is the text form of 'pin ls'; list with --enc json instead");

        // The output of "ipfs pin remote ls", which a spreadsheet may have saved again.
        var hasStatus = format != PinListFormat.Names && fields is [_, var status, ..] && IsRemoteStatus(status);
        if (hasStatus && fields.Count == 2)
        {
            _statuses.Add(item with { Name = fields[1] });
            return;
        }

        if (hasStatus)
        {
            fields.RemoveAt(1);
            _statusCount++;
        }

        if (fields.Skip(2).Any(field => field.Length > 0))
            throw PinListItem.CreateError(line, "more than two columns need a header that names \"cid\" and \"name\"");
        _items.Add(CheckName(item with { Name = fields.ElementAtOrDefault(1) ?? "" }, hasClearEnd: pathEnd is not null));
    }

    /// <summary>Reads a line of <c>ipfs add</c>, <c>ipfs pin add</c> or <c>ipfs pin remote ls</c>, if it is one.</summary>
    private bool TryReadToolLine()
    {
        var content = CurrentLine.TrimStart().ToString();
        var item = (content.Split('\t'), content.Split(' ', 3)) switch
        {
            ([var cid, var status, var name], _) when IsRemoteStatus(status) => Create(cid, [name]),
            (_, ["added", var cid, .. var name]) => Create(cid, name) is { } added ? added with { IsAdded = true } : null,
            (_, ["pinned", var cid, "recursively" or "directly"]) when Create(cid, []) is { } pinned =>
                pinned with { IsDirect = content.EndsWith("directly", StringComparison.Ordinal) },
            _ => null,
        };
        if (item is null)
            return false;
        _statusCount += content.Contains('\t', StringComparison.Ordinal) ? 1 : 0;
        _items.Add(item);
        ReadLine();
        return true;

        // Kubo gives a nameless upload its CID as the name.
        PinListItem? Create(string cid, string[] name) => PinListItem.ParseTarget(cid) is { } target
            ? new(_line, target, name is [var given] && given != cid ? given.Trim() : "", null)
            : null;
    }

    /// <summary>Returns where the last separator stands in the trimmed line, if its only CID follows that; otherwise -1.</summary>
    private int FindLastColumn()
    {
        var content = CurrentLine.Trim();
        var last = content.LastIndexOfAny(Separators.AsSpan(..^1));
        return last < 0 || PinListItem.ParseTarget(content[(last + 1)..].Trim().Trim('"').ToString()) is null
            || HasTarget(content[..last].TrimStart('#').ToString()) ? -1 : last;
    }

    /// <summary>Reads a row of two columns whose second one is the CID, if it is one.</summary>
    private bool TryReadNameFirst()
    {
        if (FindLastColumn() is not (>= 0 and var last))
            return false;
        var line = _line;
        _nameFirstCount++;
        _items.Add(ReadFields(CurrentLine.Trim()[last]) is [var name, var cid]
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
