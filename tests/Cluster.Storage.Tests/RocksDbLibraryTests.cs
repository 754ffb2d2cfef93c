using Cluster.Storage.Native;

namespace Cluster.Storage.Tests;

public sealed class RocksDbLibraryTests : IDisposable
{
    private readonly string _folder = Directory.CreateTempSubdirectory("library-").FullName;

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    [Fact]
    public void Only_a_missing_library_is_called_missing_and_any_other_gets_the_loaders_reason()
    {
        Assert.Contains("copy the whole folder", RocksDbLibrary.FindLoadError(_folder));

        File.WriteAllBytes(Path.Combine(_folder, "librocksdb.so"), new byte[4096]);

        Assert.Contains($"cannot be loaded: {_folder}/librocksdb.so: invalid ELF header.", RocksDbLibrary.FindLoadError(_folder));
    }
}
