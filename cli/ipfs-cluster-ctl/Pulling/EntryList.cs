using System.Collections;

namespace Cluster.Ctl.Pulling;

/// <summary>A list of entries on the disk. Reading it skips those that have been blocked since, or whose directory has.</summary>
internal sealed class EntryList(ChunkStore store, EntryCodec codec) : IEnumerable<CopyEntry>
{
    private const int ChunkEntries = 256;

    private readonly List<Chunk> _chunks = [];
    private readonly List<CopyEntry> _last = [];

    public void Add(CopyEntry entry)
    {
        _last.Add(entry);
        if (_last.Count == ChunkEntries)
            Flush();
    }

    public IEnumerator<CopyEntry> GetEnumerator()
    {
        Flush();
        return _chunks.SelectMany(chunk => store.ReadAll(chunk, codec.Read))
            .Where(static entry => entry is { IsBlocked: false, Parent: null or { IsBlocked: false } }).GetEnumerator();
    }

    IEnumerator IEnumerable.GetEnumerator() => GetEnumerator();

    private void Flush()
    {
        if (_last.Count > 0)
            _chunks.Add(store.Append(writer => _last.ForEach(entry => codec.Write(writer, entry))));
        _last.Clear();
    }
}
