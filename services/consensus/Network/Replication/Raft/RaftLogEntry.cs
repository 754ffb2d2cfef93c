using Cluster.Pinset.RaftStore;
using DotNext.IO;
using DotNext.IO.Log;
using DotNext.Net.Cluster.Consensus.Raft;

namespace Cluster.Consensus.RaftReplication;

/// <summary>An entry of the log as the Raft library reads it. Immutable.</summary>
/// <param name="header">What it is.</param>
/// <param name="payload">Its payload; null if it is only on disk.</param>
internal sealed class RaftLogEntry(RaftEntryHeader header, ReadOnlyMemory<byte>? payload) : IRaftLogEntry
{
    internal RaftEntryHeader Header { get; } = header;

    /// <summary>Whether the payload is in memory.</summary>
    internal bool IsLoaded => payload is not null;

    internal ReadOnlyMemory<byte> Payload => payload ?? throw new InvalidOperationException("the payload is not in memory");

    /// <summary>Whether it stands for all entries up to its own, which the log no longer has.</summary>
    public bool IsSnapshot { get; init; }

    public long Term => Header.Term;

    public bool IsConfiguration => Header.IsConfiguration;

    long? IDataTransferObject.Length => Header.PayloadBytes;

    bool IDataTransferObject.IsReusable => true;

    bool IDataTransferObject.TryGetMemory(out ReadOnlyMemory<byte> memory)
    {
        memory = Payload;
        return true;
    }

    ValueTask IDataTransferObject.WriteToAsync<TWriter>(TWriter writer, CancellationToken token) => writer.Invoke(Payload, token);
}
