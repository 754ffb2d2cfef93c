using Cluster.Consensus.Clients;
using Cluster.Consensus.RawMessages;
using Cluster.Pinset;
using Cluster.Pinset.SystemRecords;
using Google.Protobuf;
using Ipld;
using Libp2p;
using V1 = Cluster.Contracts.V1;

namespace Cluster.Consensus.Status;

/// <summary>
/// Merges the sorted streams of several peers into global statuses without decoding them. A few pages of each peer are held at a time. A failed peer has an entry
/// with its error for each CID, whatever the filter, as in v1.1.6; one that does not trust this peer is omitted.
/// </summary>
internal sealed class StatusMerger(PinInfoBuilder reports, PinStore state) : IAsyncDisposable
{
    private readonly List<PeerStatusReader> _sources = [];
    private readonly RawMessage _global = new(1024);
    private readonly RawMessage _entry = new(512);
    private readonly Dictionary<PeerStatusReader, byte[]> _failed = [];
    private readonly HashSet<PeerStatusReader> _continued = [];

    /// <summary>Lists the pins of a failed peer after a CID, which a filter would hide; null to leave them out.</summary>
    internal Func<PeerId, Cid, IAsyncEnumerable<PinInfoPage>>? ListRest { get; init; }

    /// <summary>Whether the next item can be made without waiting for a peer.</summary>
    internal bool HasBufferedItem => _sources.TrueForAll(s => s.IsCompleted || s.HasItem || s.IsBuffered);

    /// <summary>Adds a peer and opens its stream.</summary>
    internal void Add(PeerId peer, Func<CancellationToken, IAsyncEnumerable<PinInfoPage>> open, CancellationToken cancellationToken) =>
        _sources.Add(new PeerStatusReader(peer, reports.IdentityOf(peer), open, cancellationToken));

    /// <summary>Adds statuses from the pinset for a peer that is not requested.</summary>
    internal void AddSubstitute(PeerId peer, IAsyncEnumerable<PinInfoPage> pages, bool hasNoEntries = false) => _sources.Add(
        new PeerStatusReader(peer, reports.IdentityOf(peer), _ => pages, CancellationToken.None) { IsSubstitute = true, HasNoEntries = hasNoEntries });

    /// <summary>Adds the global status of the next CID to a message of <c>repeated GlobalPinInfo items = 1</c>.</summary>
    /// <returns>False at the end.</returns>
    /// <exception cref="ClusterException">All peers failed; the text of the first.</exception>
    internal async ValueTask<bool> NextAsync(RawMessage batch)
    {
        for (var i = 0; i < _sources.Count; i++)
        {
            var source = _sources[i];
            if (!source.HasItem && !source.IsCompleted)
                await source.FillAsync();
            if (ListRest is not null && source is { Failure: not null, IsOmitted: false, IsSubstitute: false } && _continued.Add(source))
                AddSubstitute(source.Peer, ListRest(source.Peer, source.PreviousCid.IsEmpty ? default : Cid.FromBytes(source.PreviousCid)), hasNoEntries: true);
        }

        if (_sources.TrueForAll(s => s.Failure is not null || s.IsSubstitute))
            throw _sources.Find(s => !s.IsOmitted)?.Failure ?? _sources[0].Failure!;
        return Merge(batch);
    }

    public async ValueTask DisposeAsync()
    {
        foreach (var source in _sources)
            await source.DisposeAsync();
        _global.Dispose();
        _entry.Dispose();
    }

    private bool Merge(RawMessage batch)
    {
        PeerStatusReader? lowest = null;
        foreach (var source in _sources)
        {
            if (source.HasItem && (lowest is null || source.Cid.SequenceCompareTo(lowest.Cid) < 0))
                lowest = source;
        }

        if (lowest is null)
            return false;
        var cid = lowest.Cid;
        _global.Clear();
        var first = SelectGlobalFields(cid, lowest);
        PinInfoSplitter.Split(first.Item, _global, entry: null);
        foreach (var source in _sources)
        {
            if (source.HasNoEntries)
                continue;
            if (source.HasItem && source.Cid.SequenceEqual(cid))
            {
                _entry.Clear();
                source.WriteEntry(_entry);
                _global.Field(V1.GlobalPinInfo.PeersFieldNumber, _entry.Span);
            }
            else if (source is { Failure: not null, IsOmitted: false })
            {
                _global.Field(V1.GlobalPinInfo.PeersFieldNumber, FailedEntryOf(source));
            }
        }

        // System records are pins to peers that do not know them.
        if (!SystemRecordKinds.IsRecord(cid) && !state.IsOnlyPiece(first.Item))
            batch.Field(V1.GlobalPinInfoBatch.ItemsFieldNumber, _global.Span);
        foreach (var source in _sources)
        {
            if (source != lowest && source.HasItem && source.Cid.SequenceEqual(cid))
                source.Advance();
        }

        lowest.Advance();
        return true;
    }

    /// <summary>Selects the peer whose item provides the common fields: one that knows the pin, not one with an error.</summary>
    private PeerStatusReader SelectGlobalFields(ReadOnlySpan<byte> cid, PeerStatusReader lowest)
    {
        foreach (var source in _sources)
        {
            if (source.HasItem && source.IsInPinset && source.Cid.SequenceEqual(cid))
                return source;
        }

        return lowest;
    }

    private byte[] FailedEntryOf(PeerStatusReader source)
    {
        if (!_failed.TryGetValue(source, out var entry))
            _failed[source] = entry = reports.Create(source.Peer, V1.TrackerStatus.ClusterError, source.Failure!.Message).ToByteArray();
        return entry;
    }
}
