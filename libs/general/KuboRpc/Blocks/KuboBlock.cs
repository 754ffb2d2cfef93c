using Ipld;

namespace KuboRpc;

/// <summary>A block to write.</summary>
public readonly record struct KuboBlock(Cid Cid, ReadOnlyMemory<byte> Data);

/// <summary>A stream of blocks that held none.</summary>
public sealed class EmptyBlockStreamException() : KuboException("BlockStream: no blocks to peek in blocks channel");
