namespace Cluster.Testing.Tests;

public sealed class GoldenFilesTests
{
    [Fact]
    public void Missing_recordings_are_an_error_and_no_empty_list()
    {
        Assert.NotEmpty(GoldenFiles.Cases("bytes/allocator.json", "cases"));
        Assert.Throws<FileNotFoundException>(() => GoldenFiles.Cases("bytes/allocator.json", "missing"));
        Assert.Throws<FileNotFoundException>(() => GoldenFiles.Files("bytes", "*.missing"));
        Assert.Throws<FileNotFoundException>(() => GoldenFiles.GetPath("missing"));
    }
}
