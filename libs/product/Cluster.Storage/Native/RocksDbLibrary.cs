using System.Runtime.InteropServices;

namespace Cluster.Storage.Native;

/// <summary>The native library of RocksDB, which is part of the program.</summary>
internal static partial class RocksDbLibrary
{
    internal const string Name = "rocksdb";

    private const string FileName = "librocksdb.so";

    private const int ResolveLazily = 1;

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

        // NativeLibrary.Load does not report the loader's reason. Binding dlerror would clear it too, so that happens before the load.
        GetLoadError();
        return Load(path, ResolveLazily) != 0
            ? null
            : $"{FileName} cannot be loaded: {Marshal.PtrToStringUTF8(GetLoadError())}. "
                + "Check that this system has the libraries which docs/start/install.md names, and that the file is undamaged";
    }

    [LibraryImport("libc", EntryPoint = "dlopen", StringMarshalling = StringMarshalling.Utf8)]
    private static partial nint Load(string path, int flags);

    [LibraryImport("libc", EntryPoint = "dlerror")]
    private static partial nint GetLoadError();
}
