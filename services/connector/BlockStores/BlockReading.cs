namespace Cluster.Connector.BlockStores;

/// <summary>The turns and the memory of one reader of hashed blocks, such as a download. Thread-safe.</summary>
public sealed class BlockReading
{
    /// <summary>A smaller array is cheap to collect. A larger one takes a full collection, and then new pages.</summary>
    private const int MinReusedBytes = 80_000;

    private const int MaxSpareArrays = 16;

    private readonly Stack<byte[]> _spare = new();

    /// <summary>Runs one short step of a read when it has its turn.</summary>
    public Func<Func<Task>, CancellationToken, Task> InTurnAsync { get; init; } = static (readAsync, _) => readAsync();

    /// <summary>Takes back the array of a block that is no longer used. The next block of a file mostly has the same size.</summary>
    public void Recycle(byte[] array)
    {
        lock (_spare)
        {
            if (array.Length >= MinReusedBytes && _spare.Count < MaxSpareArrays)
                _spare.Push(array);
        }
    }

    internal byte[] Allocate(int length)
    {
        if (length < MinReusedBytes)
            return GC.AllocateUninitializedArray<byte>(length);
        lock (_spare)
        {
            while (_spare.TryPop(out var array))
            {
                if (array.Length == length)
                    return array;
            }
        }

        return GC.AllocateUninitializedArray<byte>(length);
    }
}
