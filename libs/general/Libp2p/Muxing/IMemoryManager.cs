namespace Libp2p.Muxing;

/// <summary>Limits the receive windows of the streams of a connection.</summary>
internal interface IMemoryManager
{
    /// <summary>Reserves memory if the limits allow it.</summary>
    bool TryReserve(long bytes);

    /// <summary>Gives memory back.</summary>
    void Release(long bytes);
}

/// <summary>No limit.</summary>
internal sealed class UnlimitedMemory : IMemoryManager
{
    public static readonly UnlimitedMemory Instance = new();

    public bool TryReserve(long bytes) => true;

    public void Release(long bytes)
    {
    }
}
