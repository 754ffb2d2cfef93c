using System.Buffers.Binary;
using Cluster.Contracts;
using Ipld;

namespace Cluster.RestClient;

/// <summary>The fingerprints of the blocks that need not be sent, as far as they have arrived. Thread-safe.</summary>
internal sealed class KnownBlockSet
{
    /// <summary>Enough for a base and for the pieces of the largest upload.</summary>
    private const int MaxCount = 2 * DeltaFormat.MaxBlocks;

    private readonly Lock _lock = new();
    private readonly HashSet<ulong> _known = [];
    private readonly TaskCompletionSource _firstAdded = new(TaskCreationOptions.RunContinuationsAsynchronously);

    public Task FirstAdded => _firstAdded.Task;

    public bool IsEmpty => !FirstAdded.IsCompleted;

    public void Add(ReadOnlySpan<byte> list)
    {
        lock (_lock)
        {
            for (; list.Length >= DeltaFormat.FingerprintBytes && _known.Count < MaxCount; list = list[DeltaFormat.FingerprintBytes..])
                _known.Add(BinaryPrimitives.ReadUInt64BigEndian(list));
            if (_known.Count > 0)
                _firstAdded.TrySetResult();
        }
    }

    public bool Contains(Cid block)
    {
        var fingerprint = DeltaFormat.GetFingerprint(block);
        lock (_lock)
            return _known.Contains(fingerprint);
    }
}
