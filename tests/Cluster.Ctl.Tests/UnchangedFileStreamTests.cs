using Cluster.Ctl.Commands;

namespace Cluster.Ctl.Tests;

public sealed class UnchangedFileStreamTests : IDisposable
{
    private readonly string _path = Path.GetTempFileName();

    public void Dispose() => File.Delete(_path);

    [Theory]
    [InlineData("", 0, "grown")]
    [InlineData("text", 0, "")]
    [InlineData("text", 2, "te")]
    [InlineData("text", 2, "next")]
    [InlineData("text", 4, "text grown")]
    public async Task A_file_that_changes_before_its_end_was_read_is_an_error(string before, int readBytes, string after)
    {
        await using var stream = Open(before);
        await stream.ReadExactlyAsync(new byte[readBytes]);

        await File.WriteAllTextAsync(_path, after);

        await Assert.ThrowsAsync<InvalidDataException>(() => stream.CopyToAsync(Stream.Null));
    }

    [Theory]
    [InlineData("")]
    [InlineData("text")]
    public async Task An_unchanged_file_is_read_whole(string text)
    {
        using var reader = new StreamReader(Open(text));

        Assert.Equal(text, await reader.ReadToEndAsync());
    }

    private UnchangedFileStream Open(string text)
    {
        File.WriteAllText(_path, text);
        File.SetLastWriteTimeUtc(_path, DateTime.UnixEpoch);
        return new(new(_path, FileMode.Open, FileAccess.Read, FileShare.ReadWrite, bufferSize: 0), () => new InvalidDataException());
    }
}
