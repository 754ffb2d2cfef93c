using System.Text;
using Cluster.CommandLine;
using static Cluster.Ctl.Tests.StubPeer;

namespace Cluster.Ctl.Tests;

/// <summary>Tests of <c>--host</c> with a URL, of its variable, and of <c>login</c>.</summary>
public sealed class LoginTests : IDisposable
{
    private static readonly string Alice = Json("""{"user":{"name":"alice"} }""");
    private static readonly string Version = Json("""{"version":"1.1.6"}""");

    private readonly string _home = Directory.CreateTempSubdirectory("login-").FullName;
    private readonly Dictionary<string, string> _variables = [];

    private string LoginPath => $"{_home}/.config/ipfs-cluster-ctl/login.json";

    public void Dispose() => Directory.Delete(_home, recursive: true);

    [Fact]
    public async Task After_a_login_commands_need_no_options_until_the_logout()
    {
        await using var peer = new StubPeer(Alice, Version);

        var login = await RunAsync($"login {GetUrl(peer)}/console/pins", input: "\uFEFFsecret\r\n");
        var version = await RunAsync("version");

        Assert.Equal(new CtlResult(0, $"Logged in to {GetUrl(peer)} as alice. The key is stored in {LoginPath}\n", ""), login);
        Assert.Equal(UnixFileMode.UserRead | UnixFileMode.UserWrite, File.GetUnixFileMode(LoginPath));
        Assert.Equal("1.1.6\n", version.Output);
        Assert.All(peer.Requests, request => Assert.Contains("Authorization: Bearer secret\r\n", request));
        Assert.Equal(0, (await RunAsync("logout")).Exit);
        Assert.Empty(Directory.GetFiles(_home, "*", SearchOption.AllDirectories));
    }

    [Fact]
    public async Task Options_and_variables_override_the_login_and_its_key_goes_to_no_other_host()
    {
        await using var peer = new StubPeer(Alice, Version, Version);
        await using var other = new StubPeer(Version, Version, Version);
        await RunAsync($"--key secret login {GetUrl(peer)}");

        await RunAsync("--key another version");
        await RunAsync($"--host {GetUrl(peer)}/ version");
        await RunAsync($"--host {other.Host} version");
        await RunAsync($"--host {GetUrl(other)},{GetUrl(peer)} version");
        _variables["CLUSTER_API_URL"] = GetUrl(other);
        await RunAsync("version");

        Assert.Equal(["secret", "another", "secret"], peer.Requests.Select(request => request.Split("Bearer ")[1].Split('\r')[0]));
        Assert.Equal(3, other.Requests.Count(request => !request.Contains("Authorization")));
    }

    [Fact]
    public async Task A_key_that_the_peer_rejects_or_does_not_check_is_not_stored()
    {
        await using var peer = new StubPeer(Json("""{"code":401,"message":"unauthorized"}""", 401), Json("""{"user":{} }"""));

        Assert.Equal(2, (await RunAsync($"login {GetUrl(peer)}", "secret")).Exit);
        Assert.False(File.Exists(LoginPath));
        Assert.Contains("needs no key", (await RunAsync($"login {GetUrl(peer)}", "secret")).Output);
        Assert.DoesNotContain("secret", File.ReadAllText(LoginPath));
    }

    [Theory]
    [InlineData("")]
    [InlineData("[]")]
    [InlineData("""{"url":7,"key":"hunter2"}""")]
    [InlineData("""{"key":hunter2}""")]
    public async Task A_damaged_login_is_named_and_can_be_removed(string text)
    {
        Directory.CreateDirectory(Path.GetDirectoryName(LoginPath)!);
        File.WriteAllText(LoginPath, text);

        Assert.StartsWith($"error reading {LoginPath}: the file is damaged.", (await RunAsync("version")).Error);
        Assert.Equal(0, (await RunAsync("logout")).Exit);
    }

    [Theory]
    [InlineData("--host http://cluster.invalid --key hunter2 id", "unencrypted")]
    [InlineData("--key hunter2 login http://cluster.invalid", "unencrypted")]
    [InlineData("--host https://me:hunter2@cluster.invalid id", "--basic-auth")]
    [InlineData("--host ftp://cluster.invalid id", "write it as https://")]
    [InlineData("login cluster.invalid", "\"login https://cluster.invalid\"")]
    public async Task A_wrong_URL_is_rejected_before_any_request(string command, string advice)
    {
        var run = await RunAsync(command);

        Assert.Equal((1, ""), (run.Exit, run.Output));
        Assert.Contains(advice, run.Error);
        Assert.DoesNotContain("hunter2", run.Error);
    }

    private static string GetUrl(StubPeer peer) => $"http://127.0.0.1:{peer.Port}";

    private async Task<CtlResult> RunAsync(string command, string input = "")
    {
        var (output, error) = (new StringWriter(), new StringWriter());
        var streams = new StandardStreams(output, error, TextReader.Null, new Dictionary<string, string>(_variables) { ["HOME"] = _home })
        {
            InputBytes = new MemoryStream(Encoding.UTF8.GetBytes(input)),
        };
        using var timeout = new CancellationTokenSource(TimeSpan.FromMinutes(2));
        var exit = await CommandLineRunner.RunAsync(CtlProgram.Create(), command.Split(' '), streams, timeout.Token);
        return new(exit, output.ToString(), error.ToString());
    }
}
