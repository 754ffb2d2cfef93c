using Cluster.Consensus.CrdtReplication;
using Crdt;
using Ipld;
using Libp2p;

namespace Cluster.Consensus.Tests.CrdtReplication;

/// <summary>Counts the requests to a network.</summary>
internal sealed class CountingCrdtNetwork(CrdtNetwork network) : ICrdtNetwork
{
    private int _fetches;
    private int _streams;
    private int _told;
    private int _waitsFor;

    /// <summary>Number of blocks requested one by one.</summary>
    public int Fetches => Volatile.Read(ref _fetches);

    /// <summary>Number of requested streams of ancestors.</summary>
    public int Streams => Volatile.Read(ref _streams);

    /// <summary>Number of blocks received as ancestors.</summary>
    public int Told => Volatile.Read(ref _told);

    /// <summary>The number of the ancestor that it waited for last.</summary>
    public int WaitsFor => Volatile.Read(ref _waitsFor);

    public Cluster.Consensus.Replication.PeerCapabilities Capabilities => network.Capabilities;

    public void Announce(ReadOnlyMemory<byte> message) => network.Announce(message);

    public Task<IReadOnlyList<byte[]>?> RequestHeadsAsync(CancellationToken cancellationToken) =>
        network.RequestHeadsAsync(cancellationToken);

    public void Stored(IReadOnlyCollection<BlockId> blocks) => network.Stored(blocks);

    public Task<ReadOnlyMemory<byte>> FetchAsync(Cid block, PeerId? announcedBy, CancellationToken cancellationToken)
    {
        Interlocked.Increment(ref _fetches);
        return network.FetchAsync(block, announcedBy, cancellationToken);
    }

    public IAncestorReader? ReadAncestors(IReadOnlyCollection<BlockId> blocks, PeerId? announcedBy)
    {
        if (network.ReadAncestors(blocks, announcedBy) is not { } reader)
            return null;
        Interlocked.Increment(ref _streams);
        return new Reader(this, reader);
    }

    private sealed class Reader(CountingCrdtNetwork asked, IAncestorReader inner) : IAncestorReader
    {
        public PeerId Peer => inner.Peer;

        public async ValueTask<ReadOnlyMemory<byte>?> NextAsync(CancellationToken cancellationToken)
        {
            var coming = inner.NextAsync(cancellationToken);
            if (!coming.IsCompleted)
                Volatile.Write(ref asked._waitsFor, asked._told + 1);
            var block = await coming;
            if (block is not null)
                Interlocked.Increment(ref asked._told);
            return block;
        }

        public void MarkFailed() => inner.MarkFailed();

        public ValueTask DisposeAsync() => inner.DisposeAsync();
    }
}
