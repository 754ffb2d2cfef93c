using System.Threading.Channels;
using Cluster.Consensus.Clients;
using Cluster.Consensus.RawMessages;
using Cluster.Model;
using Google.Protobuf;
using Libp2p;
using V1 = Cluster.Contracts.V1;

namespace Cluster.Consensus.Status;

/// <summary>
/// One peer's stream in a merge. Pages are read ahead by a task of its own, so that peers work side by side; what waits is bounded, and a
/// full queue holds the peer back.
/// </summary>
internal sealed class PeerStatusReader : IAsyncDisposable
{
    private const int MaxBufferedPages = 4;

    private readonly Channel<PinInfoPage> _pages = Channel.CreateBounded<PinInfoPage>(
        new BoundedChannelOptions(MaxBufferedPages) { FullMode = BoundedChannelFullMode.Wait, SingleReader = true, SingleWriter = true });

    private readonly CancellationTokenSource _stopping;
    private readonly Task _reading;
    private readonly V1.PinInfo _known;
    private byte[] _identity;
    private byte[] _reported = [];
    private ReadOnlyMemory<byte> _page;
    private int _next;
    private Range _item;
    private Range _cid;
    private ReadOnlyMemory<byte> _previousCid;

    /// <param name="peer">The peer.</param>
    /// <param name="known">Its identity from the last ping.</param>
    /// <param name="open">Opens the stream.</param>
    /// <param name="cancellationToken">Cancels the stream.</param>
    internal PeerStatusReader(PeerId peer, V1.PinInfo known, Func<CancellationToken, IAsyncEnumerable<PinInfoPage>> open, CancellationToken cancellationToken)
    {
        Peer = peer;
        _known = known;
        _identity = known.ToByteArray();
        _stopping = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        _reading = ReadAsync(open, _stopping.Token);
    }

    internal PeerId Peer { get; }

    /// <summary>Whether the items come from the pinset, in place of the peer.</summary>
    internal bool IsSubstitute { get; init; }

    /// <summary>Whether the items only bring their CIDs into the list: the failed stream of the same peer has the entry.</summary>
    internal bool HasNoEntries { get; init; }

    /// <summary>The CID before the present item; after an error, the last one that was listed.</summary>
    internal ReadOnlySpan<byte> PreviousCid => _previousCid.Span;

    /// <summary>Whether the stream has ended.</summary>
    internal bool IsCompleted { get; private set; }

    /// <summary>Why it ended too early.</summary>
    internal ClusterException? Failure { get; private set; }

    /// <summary>Whether the peer does not trust this one and is omitted.</summary>
    internal bool IsOmitted => Failure?.Kind == ClusterErrorKind.NotTrusted;

    /// <summary>Whether an item is there.</summary>
    internal bool HasItem { get; private set; }

    /// <summary>Whether the next page is there already.</summary>
    internal bool IsBuffered => _pages.Reader.Count > 0;

    /// <summary>The item, a <c>PinInfo</c> in wire form.</summary>
    internal ReadOnlySpan<byte> Item => _page.Span[_item];

    /// <summary>Its CID.</summary>
    internal ReadOnlySpan<byte> Cid => _page.Span[_cid];

    /// <summary>Whether the item is in the pinset according to the peer.</summary>
    internal bool IsInPinset { get; private set; }

    /// <summary>Waits for the next item, or the end.</summary>
    internal async ValueTask FillAsync()
    {
        try
        {
            while (!HasItem && !IsCompleted)
            {
                if (!await _pages.Reader.WaitToReadAsync())
                {
                    IsCompleted = true;
                    await _reading;
                    return;
                }

                if (!_pages.Reader.TryRead(out var page))
                    continue;
                _page = page.Message;
                _next = 0;
                Advance();
            }
        }
        catch (Exception e) when (!_stopping.IsCancellationRequested)
        {
            // An error of one peer must not end the list.
            Fail(e);
        }
    }

    /// <summary>Goes to the page's next item; when it is damaged or out of order, that is the source's end.</summary>
    internal void Advance()
    {
        try
        {
            Step();
        }
        catch (Exception e) when (e is ClusterException or FormatException)
        {
            Fail(e);
        }
    }

    /// <summary>Writes the item as the peer's entry of a global status. The peer's identity comes from the item, or else from its ping.</summary>
    internal void WriteEntry(RawMessage entry)
    {
        var item = Item;
        var fields = new ProtobufReader(item);
        while (fields.Next())
        {
            // An item with the IPFS daemon's id has all identity fields.
            if (fields.Field != V1.PinInfo.IpfsPeerIdFieldNumber)
                continue;
            if (!fields.Content.SequenceEqual(_reported))
                Identify(item, fields.Content);
            break;
        }

        entry.Raw(_identity);
        PinInfoSplitter.Split(item, global: null, entry);
    }

    public async ValueTask DisposeAsync()
    {
        await _stopping.CancelAsync();
        while (_pages.Reader.TryRead(out _))
        {
            // Room for a writer that waits.
        }

        // FillAsync reports errors; here the stream is no longer needed.
        await _reading.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        _stopping.Dispose();
    }

    private void Fail(Exception e)
    {
        IsCompleted = true;
        HasItem = false;
        Failure = e as ClusterException ?? new ClusterException(ClusterErrorKind.Internal, e.Message, e);
    }

    private void Step()
    {
        _previousCid = HasItem ? _page[_cid] : _previousCid;
        HasItem = false;
        var rest = _page.Span[_next..];
        var fields = new ProtobufReader(rest);
        while (fields.Next())
        {
            var start = _next;
            _next += fields.RawField.Length;
            if (fields.Field != V1.TrackerStatusAllResponse.ItemsFieldNumber)
                continue;
            _item = (start + fields.RawField.Length - fields.Content.Length)..(start + fields.RawField.Length);
            ParseItem();
            HasItem = true;
            return;
        }
    }

    private async Task ReadAsync(Func<CancellationToken, IAsyncEnumerable<PinInfoPage>> open, CancellationToken cancellationToken)
    {
        await Task.Yield();
        try
        {
            await foreach (var page in open(cancellationToken).WithCancellation(cancellationToken))
                await _pages.Writer.WriteAsync(page, cancellationToken);
        }
        finally
        {
            _pages.Writer.Complete();
        }
    }

    private void ParseItem()
    {
        IsInPinset = false;
        _cid = default;
        var item = Item;
        var at = _item.Start.Value;
        var fields = new ProtobufReader(item);
        while (fields.Next())
        {
            if (fields.Field == V1.PinInfo.CidFieldNumber)
            {
                item.Overlaps(fields.Content, out var offset);
                _cid = (at + offset)..(at + offset + fields.Content.Length);
            }
            else if (fields.Field == V1.PinInfo.InPinsetFieldNumber)
            {
                IsInPinset = fields.Number != 0;
            }
        }

        if (Cid.IsEmpty)
            throw new ClusterException(ClusterErrorKind.Internal, $"{Peer} lists the status has no CID");
        if (Cid.SequenceCompareTo(_previousCid.Span) <= 0)
            throw new ClusterException(ClusterErrorKind.Internal, $"the statuses from {Peer} are not sorted");
    }

    private void Identify(ReadOnlySpan<byte> item, ReadOnlySpan<byte> daemon)
    {
        var report = V1.PinInfo.Parser.ParseFrom(item);
        var identity = new V1.PinInfo
        {
            Peer = _known.Peer,
            PeerName = report.PeerName.Length > 0 ? report.PeerName : _known.PeerName,
            IpfsPeerId = report.IpfsPeerId,
        };
        identity.IpfsPeerAddresses.Add(report.IpfsPeerAddresses.Count > 0 || report.IpfsPeerId != _known.IpfsPeerId
            ? report.IpfsPeerAddresses
            : _known.IpfsPeerAddresses);
        _identity = identity.ToByteArray();
        _reported = daemon.ToArray();
    }
}
