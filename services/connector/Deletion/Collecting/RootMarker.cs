using System.Buffers;
using Cluster.Connector.Space;
using Cluster.Connector.Uploads;
using Ipld;
using KuboRpc;

namespace Cluster.Connector.Deletion;

/// <summary>Lists the roots that a collection must spare, and has their blocks marked. Not thread-safe.</summary>
internal sealed class RootMarker(
    BlockMarker marker, IOwnKubo kubo, IPinsetReader pinset, WholenessCheck wholeness, UploadJournal journal, FetchGate fetches)
{
    /// <summary>Asks the tracker for all roots that it keeps. It refuses while it catches up, or has old blocks.</summary>
    public async Task<IEnumerable<Cid>> ListTrackedAsync(CancellationToken cancellationToken)
    {
        var roots = new PackedRoots();
        await foreach (var root in wholeness.SelectKeptAsync(pinset.ListKeptRootsAsync(cancellationToken), cancellationToken))
            roots.Add(root);
        return roots.Read();
    }

    /// <summary>Marks below Kubo's pins and its file system, below the uploads and fetches, and below further roots.</summary>
    public async Task MarkAsync(IEnumerable<Cid> kept, CancellationToken cancellationToken)
    {
        // A root that passes between these lists while Kubo's is read appears in at least one of them.
        var before = ListUnfinished();

        // Kubo changes no pin while it is listing them, so the walk must wait for the end of the list.
        var pins = new PackedRoots();
        await foreach (var pin in kubo.ListPinsAsync(cancellationToken))
            pins.Add(pin.Kind == KuboPinStatus.Direct ? Cid.CreateV1(Multicodec.Raw, pin.Cid.Multihash) : pin.Cid);
        var after = ListUnfinished();

        foreach (var pin in pins.Read())
            await marker.MarkAsync(pin, RootKind.Pinned, cancellationToken);
        await marker.MarkAsync(await kubo.GetFilesRootAsync(cancellationToken), RootKind.Linked, cancellationToken);
        await MarkKeptAsync(before.Concat(after).Concat(kept), cancellationToken);
    }

    /// <summary>Marks below some roots without a pin, and below the nodes that have arrived since the last mark.</summary>
    public async Task MarkKeptAsync(IEnumerable<Cid> roots, CancellationToken cancellationToken)
    {
        await marker.MarkArrivalsAsync(cancellationToken);
        foreach (var root in roots)
            await marker.MarkAsync(root, RootKind.Kept, cancellationToken);
    }

    private List<Cid> ListUnfinished() => [.. journal.GetAll().Select(static entry => entry.Pin), .. fetches.Running];

    /// <summary>A list of CIDs that takes no more memory than their bytes, because a peer can have millions of pins.</summary>
    private sealed class PackedRoots
    {
        private const int PageBytes = 32 << 10;

        private readonly List<byte[]> _pages = [];
        private readonly ArrayBufferWriter<byte> _last = new();

        public void Add(Cid cid)
        {
            _last.Write(cid.Bytes);
            if (_last.WrittenCount < PageBytes)
                return;
            _pages.Add(_last.WrittenSpan.ToArray());
            _last.ResetWrittenCount();
        }

        public IEnumerable<Cid> Read()
        {
            foreach (var page in _pages.Append(_last.WrittenSpan.ToArray()))
            {
                for (int offset = 0, length; offset < page.Length; offset += length)
                {
                    yield return Cid.TryRead(page.AsSpan(offset), out var cid, out length, out var error)
                        ? cid
                        : throw new CidFormatException(error);
                }
            }
        }
    }
}
