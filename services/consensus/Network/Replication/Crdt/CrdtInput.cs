using Cluster.Pinset.CrdtStore;
using Crdt;
using Libp2p;

namespace Cluster.Consensus.CrdtReplication;

/// <summary>An input of the replicated set other than this peer's operations; processed on the commit thread.</summary>
internal abstract record CrdtInput
{
    /// <summary>Bytes that it brings along.</summary>
    internal virtual int Size => 0;

    /// <summary>A peer announced heads.</summary>
    internal sealed record HeadsReceived(PeerId Author, ReadOnlyMemory<byte> Message, bool IsOwn = false) : CrdtInput;

    /// <summary>A block was fetched.</summary>
    internal sealed record BlockReceived(BlockId Block, ReadOnlyMemory<byte> Bytes, PeerId? From) : CrdtInput
    {
        internal override int Size => Bytes.Length;
    }

    /// <summary>A block could not be fetched.</summary>
    internal sealed record BlockUnavailable(BlockId Block) : CrdtInput;

    /// <summary>The interval between two broadcasts is over.</summary>
    internal sealed record Rebroadcast : CrdtInput;

    /// <summary>Requests all missing blocks again.</summary>
    internal sealed record Repair : CrdtInput;

    /// <summary>A bounded part of a state merge, or of the deletion of old blocks.</summary>
    internal sealed record Step(Action<MerkleCrdt, ICrdtTransaction, CrdtOutput> Run, TaskCompletionSource Done) : CrdtInput;

    /// <summary>Replaces the state.</summary>
    internal sealed record ReplaceState(CrdtReplacement Replacement, TaskCompletionSource<ulong> Done) : CrdtInput;
}
