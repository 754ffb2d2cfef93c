namespace Cluster.Storage;

/// <summary>Compression of blocks on disk.</summary>
public enum Compression
{
    /// <summary>As they are.</summary>
    None = 0,

    /// <summary>Snappy.</summary>
    Snappy = 1,

    /// <summary>LZ4: the usual choice, costs little.</summary>
    Lz4 = 4,

    /// <summary>Zstandard: smaller, slower.</summary>
    Zstd = 7,
}

/// <summary>Options of a database. The defaults need about 16 MiB of memory during writes, and half of it when idle.</summary>
public sealed record DatabaseOptions
{
    /// <summary>Format of the data.</summary>
    public required FormatVersion Format { get; init; }

    /// <summary>Make a new database when there is none; otherwise that is <see cref="StorageErrorKind.NotFound"/>.</summary>
    public bool CreateIfMissing { get; init; } = true;

    /// <summary>Open without the right to write (and without the lock).</summary>
    public bool ReadOnly { get; init; }

    /// <summary>Bytes of tables beyond which an open leaves their check to <see cref="Database.VerifyTables"/>.</summary>
    public long MaxVerifiedBytes { get; init; } = long.MaxValue;

    /// <summary>Bytes gathered in memory before they become a file; 64 KiB at least.</summary>
    public long WriteBufferBytes { get; init; } = 8 << 20;

    /// <summary>Write buffers at most: one is filled while others are written out.</summary>
    public int MaxWriteBuffers { get; init; } = 2;

    /// <summary>Bytes of the first sorted level, at least four write buffers. A smaller one keeps fewer old values.</summary>
    public long FirstLevelBytes { get; init; } = 32 << 20;

    /// <summary>Bytes of uncompressed blocks kept for reads.</summary>
    public long BlockCacheBytes { get; init; } = 8 << 20;

    /// <summary>Size of a block in bytes, the unit of reading and decompression.</summary>
    public int BlockBytes { get; init; } = 8 << 10;

    /// <summary>Bits per key of the filters that avoid lookups of absent keys; 0 for none.</summary>
    public double BloomBitsPerKey { get; init; } = 10;

    /// <summary>Compression of the blocks.</summary>
    public Compression Compression { get; init; } = Compression.Lz4;

    /// <summary>Files held open at most.</summary>
    public int MaxOpenFiles { get; init; } = 512;

    /// <summary>Threads that flush and compact.</summary>
    public int BackgroundJobs { get; init; } = 2;

    /// <summary>Bytes of write-ahead log that a start has to read again at most.</summary>
    public long MaxWalBytes { get; init; } = 32 << 20;
}
