using System.Runtime.InteropServices;

namespace Cluster.Storage.Native;

/// <summary>The native library of RocksDB, which is part of the program.</summary>
internal static class RocksDbLibrary
{
    internal const string Name = "rocksdb";

    private const string FileName = "librocksdb.so";

    private static readonly Lazy<string?> Error = new(() =>
        NativeLibrary.TryLoad(Name, typeof(RocksDbLibrary).Assembly, null, out _) ? null : FindLoadError(AppContext.BaseDirectory));

    /// <summary>Throws a typed error when the library cannot be loaded.</summary>
    internal static void Ensure()
    {
        if (Error.Value is { } error)
            throw new StorageException(StorageErrorKind.EngineMissing, error);
    }

    /// <summary>Loads the library by its path, because a search by name buries the loader's reason among those of other paths.</summary>
    internal static string? FindLoadError(string folder)
    {
        var path = Path.Combine(folder, FileName);
        if (!File.Exists(path))
            return $"{FileName} cannot be loaded; it belongs beside the program, in {folder}: copy the whole folder that ./build wrote";
        try
        {
            NativeLibrary.Load(path);
            return null;
        }
        catch (Exception error) when (error is DllNotFoundException or BadImageFormatException)
        {
            // The runtime puts general advice first, and the loader's own words after it.
            return $"{FileName} cannot be loaded: {error.Message.Split("environment variable:")[^1].Trim()}. "
                + "Check that this system has the libraries which docs/start/install.md names, and that the file is undamaged";
        }
    }
}
