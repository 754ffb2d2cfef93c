namespace Cluster.Storage;

/// <summary>A destination of rows.</summary>
public interface IRowWriter
{
    /// <summary>Sets a key.</summary>
    void Put(ReadOnlySpan<byte> key, ReadOnlySpan<byte> value);
}
