using System.Runtime.InteropServices;

namespace Cluster.Storage.Native;

/// <summary>The native library of RocksDB, which is part of the program.</summary>
internal static class RocksDbLibrary
{
    internal const string Name = "rocksdb";

    private static readonly Lazy<bool> Loaded = new(() => NativeLibrary.TryLoad(Name, typeof(RocksDbLibrary).Assembly, null, out _));

    /// <summary>Throws a typed error when the library cannot be loaded.</summary>
    internal static void Ensure()
    {
        if (!Loaded.Value)
            throw new StorageException(
                StorageErrorKind.EngineMissing,
                $"librocksdb.so cannot be loaded; it belongs beside the program, in {AppContext.BaseDirectory}: copy the whole folder that ./build wrote");
    }
}
