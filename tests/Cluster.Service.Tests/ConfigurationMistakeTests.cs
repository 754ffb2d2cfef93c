namespace Cluster.Service.Tests;

public sealed class ConfigurationMistakeTests : IDisposable
{
    private readonly string _folder = Directory.CreateTempSubdirectory("mistake-").FullName;

    private string Configuration => Path.Combine(_folder, "service.json");

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    [Theory]
    [InlineData("\n")]
    [InlineData("\r\n")]
    [InlineData("\r")]
    public async Task A_stray_comma_is_named_with_line_and_column(string lineEnd)
    {
        await File.WriteAllTextAsync(Configuration, "{\n\"cluster\": {\n  \"peername\": \"Käse\",,\n}}".ReplaceLineEndings(lineEnd));

        Assert.EndsWith($"({Configuration}, line 3, column 22)\n", await RunAsync(1, "state", "export"), StringComparison.Ordinal);
    }

    [Fact]
    public async Task Repeated_forced_inits_keep_the_first_secret_and_peers()
    {
        const string Peer = "/ip4/127.0.0.1/tcp/1/p2p/12D3KooWRN8KRjpyg9rsW2w7StbBRGper65psTZm68cjud9KAkaW";
        await RunAsync(0, "init", "--peers", Peer);
        var first = await File.ReadAllTextAsync(Configuration);

        await RunAsync(0, "init", "--force");
        await RunAsync(0, "init", "--force");

        Assert.Equal(first, await File.ReadAllTextAsync(Configuration + ".old.0"));
        Assert.Equal(UnixFileMode.UserRead | UnixFileMode.UserWrite, File.GetUnixFileMode(Configuration + ".old.1"));
        Assert.Equal(Peer + "\n", await File.ReadAllTextAsync(Path.Combine(_folder, "peerstore.old.0")));
    }

    private async Task<string> RunAsync(int exitCode, params string[] arguments)
    {
        await using var program = ServiceProcessFixture.Start(_folder, arguments);
        Assert.Equal(exitCode, await program.ExitAsync());
        return program.Text;
    }
}
