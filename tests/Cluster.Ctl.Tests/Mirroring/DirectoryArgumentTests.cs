using Cluster.Ctl.Mirroring;

namespace Cluster.Ctl.Tests.Mirroring;

/// <summary>The link <c>short</c> leads to <c>far/inner</c>, so its parent is <c>far</c>. Both levels have a <c>copy</c>.</summary>
public sealed class DirectoryArgumentTests : IDisposable
{
    private readonly string _folder = Directory.CreateTempSubdirectory("argument-").FullName;

    public DirectoryArgumentTests()
    {
        Directory.CreateDirectory($"{_folder}/copy");
        Directory.CreateDirectory($"{_folder}/far/copy");
        Directory.CreateDirectory($"{_folder}/far/inner");
        Directory.CreateSymbolicLink($"{_folder}/short", "far/inner");
        Directory.CreateSymbolicLink($"{_folder}/far/inner/link", "../copy");
    }

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    [Theory]
    [InlineData("short/../copy", "/far/copy")]
    [InlineData("short/..//new/deeper", "/far/new/deeper")]
    [InlineData("short/..", "/far")]
    [InlineData("copy/../short", "/short")]
    public void Two_dots_after_a_link_mean_the_parent_of_its_target(string path, string end) =>
        Assert.EndsWith(Path.GetFileName(_folder) + end, DirectoryArgument.GetFullPath($"{_folder}/{path}"), StringComparison.Ordinal);

    [Theory]
    [InlineData("short/../copy/file")]
    [InlineData("short/../copy")]
    public async Task An_add_reads_the_file_that_the_shell_means(string path)
    {
        File.WriteAllText($"{_folder}/copy/file", "private");
        File.WriteAllText($"{_folder}/far/copy/file", "meant");
        var sources = Commands.UploadSources.Open([$"{_folder}/{path}"], recursive: true, new(), new(), Stream.Null);

        using var content = new StreamReader(await (await sources.PartsAsync().LastAsync()).Open(default));

        Assert.Equal("meant", await content.ReadToEndAsync());
    }

    [Fact]
    public void A_relative_link_below_another_link_leads_to_its_real_target() =>
        Assert.EndsWith("/far/copy", DirectoryArgument.FollowLink($"{_folder}/short/link"), StringComparison.Ordinal);

    [Fact]
    public void Two_dots_after_a_missing_directory_are_rejected() =>
        Assert.Throws<CommandException>(() => DirectoryArgument.GetFullPath($"{_folder}/missing/../copy"));
}
