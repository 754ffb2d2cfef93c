using System.Text;
using Cluster.Consensus.Census;
using Cluster.Contracts;
using Cluster.Model;
using Cluster.Pinset.Records;
using Cluster.Pinset.Search;
using Google.Protobuf;
using Ipld;
using Libp2p;
using PinOrder = Cluster.Contracts.Api.V1.PinOrder;
using V1 = Cluster.Contracts.V1;

namespace Cluster.Consensus.Search;

/// <summary>The filters, order and position of a search. A page token is the order, the direction and a position. Does no I/O.</summary>
internal sealed class PinQuery
{
    private const byte ReverseFlag = 0x80;

    private readonly V1.SearchPinsRequest _request;
    private readonly PinOrder _order;
    private readonly PeerId _peer;
    private readonly string _text;
    private readonly string? _nameStart;
    private readonly string[] _textEntry;
    private readonly Func<ReadOnlySpan<byte>, ReadOnlySpan<byte>, bool> _matchesEntry;
    private readonly KeyValuePair<string, string>[] _metadata;
    private readonly byte[][] _requiredBytes;
    private readonly long _start;
    private readonly long _end;
    private char[] _decoded = [];

    public PinQuery(V1.SearchPinsRequest request)
    {
        _request = request;
        _peer = request.Peer.ToOptionalPeerId();
        _metadata = [.. request.Metadata];
        _start = request.StartTime?.Seconds ?? long.MinValue;
        _end = request.EndTime?.Seconds ?? long.MaxValue;
        var typed = request.Query.Trim();
        Cid = request.Cid.ToOptionalCid();
        if (!Cid.IsDefined && NameFilter.ParseCid(typed) is { IsDefined: true } cid)
        {
            Cid = cid;
            typed = "";
        }

        CidStart = PartialCid.Parse(typed);
        _text = SimilarNames.GetSearchKey(typed);
        _textEntry = _text.Split('=', 2, StringSplitOptions.TrimEntries);
        _nameStart = _text.EndsWith('*') ? _text[..^1] : null;
        _matchesEntry = (key, value) => IsEntryPart(Decode(key), 0) && IsEntryPart(Decode(value), 1);
        string[] required = [.. request.Metadata.Values, .. request.Metadata.Keys, request.Author];
        _requiredBytes = [.. required.Where(text => text.Length > 0).Select(Encoding.UTF8.GetBytes)];
        Names = request.Name.Length > 0 ? PinIndex.GetNameRange(request.Name, isPrefix: false)
            : request.NamePrefix.Length > 0 ? PinIndex.GetNameRange(request.NamePrefix, isPrefix: true)
            : _nameStart is { Length: > 0 } && _textEntry.Length == 1 ? PinIndex.GetNameRange(typed[..^1], isPrefix: true)
            : null;
        _order = request.Order == 0 ? ChooseOrder() : (PinOrder)request.Order;
        (Index, var range) = _order switch
        {
            PinOrder.Newest or PinOrder.Oldest => (PinIndex.ByCreation, PinIndex.GetTimeRange(_start, _end)),
            PinOrder.Name => (PinIndex.ByName, Names ?? IndexRange.All),
            PinOrder.Expiry => (PinIndex.ByExpiry, IndexRange.All),
            PinOrder.Cid => (PinIndex.ByCid, IndexRange.All),
            _ => throw new ClusterException(ClusterErrorKind.InvalidArgument, "order: unknown value"),
        };
        var token = request.PageToken.Span;
        if (!token.IsEmpty && (token is not [_, 0 or 1, ..] || token[0] != OrderByte))
            throw new ClusterException(ClusterErrorKind.InvalidArgument, "page_token: it belongs to another search; begin without it");
        IsBackward = token is [_, 1, ..];
        range = range with { IsDescending = IsBackward ^ request.Reverse ^ (_order == PinOrder.Newest) };
        Range = token.IsEmpty ? range : range.From([.. token[2..]]);
        States = [.. request.States, .. request.Fetching ? [CopyState.Waiting] : (CopyState[])[]];
    }

    public PinIndex Index { get; }

    /// <summary>The keys that remain to be searched.</summary>
    public IndexRange Range { get; }

    /// <summary>Whether the page before the token is wanted.</summary>
    public bool IsBackward { get; }

    /// <summary>The only CID that can match, in either version, if it is defined.</summary>
    public Cid Cid { get; }

    /// <summary>The text of the search as the start of a CID; null if it cannot be one.</summary>
    public PartialCid? CidStart { get; }

    /// <summary>The keys of the name index that can match; null for all pins.</summary>
    public IndexRange? Names { get; }

    /// <summary>The states of which a match has one; empty if copies do not matter.</summary>
    public CopyState[] States { get; }

    /// <summary>Whether a match depends on its copies, which only a census knows.</summary>
    public bool NeedsCensus => States.Length + _request.Health.Count > 0;

    /// <summary>Whether every match has a copy that is not good. Peers list such copies much faster than they look up every pin.</summary>
    public bool WantsExceptions => (States.Length > 0 && !States.Contains(CopyState.Good))
        || (_request.Health.Count > 0 && !_request.Health.Contains(PinHealth.Healthy));

    public int PageSize => _request.PageSize <= 0 ? 100 : Math.Min(_request.PageSize, 1000);

    private byte OrderByte => (byte)((byte)_order | (_request.Reverse ? ReverseFlag : 0));

    public ByteString CreateToken(IndexRange range, bool isBackward) =>
        ByteString.CopyFrom([OrderByte, (byte)(isBackward ? 1 : 0), .. range.Position]);

    /// <summary>Returns false for most records that do not match, without the cost of decoding them. Not thread-safe.</summary>
    public bool MayMatch(ReadOnlySpan<byte> record)
    {
        if (!ContainsAll(record, _requiredBytes))
            return false;
        var pin = new PinRecordView(record);
        return (!_peer.IsDefined || States.Length > 0 || pin.ShouldBePinnedBy(_peer))
            && (_request.Types_.Count == 0 || _request.Types_.Contains(pin.Type.ToMessage()))
            && (_text.Length == 0 || MatchesText(Decode(pin.Name)) || CidStart?.MayMatch(pin.Cid) == true
                || (_textEntry.Length == 2 && pin.HasEntry(_matchesEntry)));
    }

    public bool Matches(Pin pin)
    {
        var name = pin.Options.Name;
        foreach (var (key, value) in _metadata)
        {
            if (!HasEntry(pin, key, value))
                return false;
        }

        return (_request.Name.Length == 0 || name == _request.Name)
            && name.StartsWith(_request.NamePrefix, StringComparison.Ordinal)
            && (MatchesText(name) || HasTypedEntry(pin) || CidStart?.Matches(pin.Cid) == true)
            && (_request.Author.Length == 0 || pin.Author == _request.Author)
            && (_request.Types_.Count == 0 || _request.Types_.Contains(pin.Type.ToMessage()))
            && (!_peer.IsDefined || States.Length > 0 || (pin.Type != PinType.Meta && !pin.IsRemoteFor(_peer)))
            && pin.Timestamp.UnixSeconds >= _start
            && pin.Timestamp.UnixSeconds < _end;
    }

    public bool Matches(CopyCount count) => _request.Health.Count == 0 || _request.Health.Contains(count.Health);

    public bool Matches(PeerCopy copy) => (!_peer.IsDefined || copy.Peer == _peer)
        && (copy is { State: CopyState.Waiting, Fetch: not null } ? _request.Fetching : _request.States.Contains(copy.State));

    private static bool HasEntry(Pin pin, string key, string value) =>
        pin.Options.Metadata is { } metadata && metadata.TryGetValue(key, out var found) && (value.Length == 0 || found == value);

    /// <summary>Returns a text that equals its search key when case is ignored. Most names are ASCII, and need no copy.</summary>
    private static ReadOnlySpan<char> Simplify(ReadOnlySpan<char> text) =>
        Ascii.IsValid(text) ? text : SimilarNames.GetSearchKey(text.ToString());

    private static bool ContainsAll(ReadOnlySpan<byte> record, byte[][] parts)
    {
        foreach (var part in parts)
        {
            if (record.IndexOf(part) < 0)
                return false;
        }

        return true;
    }

    /// <summary>Returns the characters of UTF-8, which stay valid until the next call.</summary>
    private ReadOnlySpan<char> Decode(ReadOnlySpan<byte> text)
    {
        if (_decoded.Length < text.Length)
            _decoded = new char[text.Length];
        return _decoded.AsSpan(0, Encoding.UTF8.GetChars(text, _decoded));
    }

    private bool HasTypedEntry(Pin pin) =>
        _textEntry.Length == 2 && pin.Options.Metadata?.Any(entry => IsEntryPart(entry.Key, 0) && IsEntryPart(entry.Value, 1)) == true;

    /// <summary>Compares a key (0) or a value (1) with that of the text. A text without a value stands for any.</summary>
    private bool IsEntryPart(ReadOnlySpan<char> part, int index) =>
        (index == 1 && _textEntry[1].Length == 0) || Simplify(part.Trim()).Equals(_textEntry[index], StringComparison.OrdinalIgnoreCase);

    private bool MatchesText(ReadOnlySpan<char> name) => _text.Length == 0 || (_nameStart is null
        ? Simplify(name).Contains(_text, StringComparison.OrdinalIgnoreCase)
        : Simplify(name).StartsWith(_nameStart, StringComparison.OrdinalIgnoreCase));

    // Rows are stored by CID, so a scan in any other order costs a lookup for each pin.
    private PinOrder ChooseOrder() => Names is not null ? PinOrder.Name
        : _request.Owner.Length > 0 || _request.StartTime is not null || _request.EndTime is not null ? PinOrder.Newest
        : _text.Length + _metadata.Length + _request.Author.Length + _request.Types_.Count + _request.Peer.Length > 0 ? PinOrder.Cid
        : PinOrder.Newest;
}
