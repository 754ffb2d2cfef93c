using System.Net.Sockets;
using System.Runtime.Versioning;
using Cluster.Follow.Volunteering;
using Cluster.Testing.FakeIpfs;

namespace Cluster.Follow.Tests;

/// <summary>The options of a volunteer. Scripts that record their arguments stand for systemd's programs and for Kubo.</summary>
[SupportedOSPlatform("linux")]
public sealed class VolunteerTests : IDisposable
{
    private readonly string _home = Directory.CreateTempSubdirectory("volunteer-").FullName;
    private int _status = 503;

    public VolunteerTests()
    {
        foreach (var program in (string[])["systemctl", "loginctl", "ipfs"])
            WriteProgram(program, $"echo {program} \"$@\" >>{_home}/calls");
    }

    private string Followers => Path.Combine(_home, "100% \"$mine\"");

    public void Dispose() => Directory.Delete(_home, recursive: true);

    [Fact]
    public async Task Install_remembers_the_budget_and_enables_a_lingering_service()
    {
        Assert.Equal(0, (await InstallAsync("200GB")).ExitCode);

        const string Unit = "ipfs-cluster-follow-photos.service";
        Assert.Equal("200000000000\n", await File.ReadAllTextAsync(Path.Combine(Followers, "photos", "max-size")));
        Assert.Equal(
            $"systemctl --user daemon-reload\nsystemctl --user enable {Unit}\nsystemctl --user restart {Unit}\nloginctl enable-linger\n",
            await File.ReadAllTextAsync(Path.Combine(_home, "calls")));
        Assert.Contains(
            $"ipfs-cluster-follow\" \"--config\" \"{_home}/100%% \\x22$$mine\\x22\" \"photos\" \"run\"\n",
            await File.ReadAllTextAsync(Path.Combine(_home, ".config/systemd/user", Unit)));
    }

    [Theory]
    [InlineData("systemctl", "--install needs systemd")]
    [InlineData("loginctl", "sudo loginctl enable-linger")]
    public async Task A_failed_installation_says_what_to_do(string program, string advice)
    {
        WriteProgram(program, "echo refused >&2; exit 1");
        var run = await InstallAsync("200GB");
        Assert.Equal(1, run.ExitCode);
        Assert.All(["refused", advice], text => Assert.Contains(text, run.Error));
    }

    [Fact]
    public async Task A_follower_whose_URL_is_wrong_is_not_installed()
    {
        _status = 404;
        var run = await InstallAsync("200GB");
        Assert.Equal(1, run.ExitCode);
        Assert.Contains("404", run.Error);
        Assert.False(Directory.Exists(Path.Combine(_home, ".config")));
    }

    [Fact]
    public async Task A_service_that_does_not_start_is_reported_with_its_log()
    {
        WriteProgram("systemctl", "test \"$2\" != restart");
        WriteProgram("journalctl", "echo the port is in use");
        var run = await InstallAsync("200GB");
        Assert.Equal(1, run.ExitCode);
        Assert.Contains("the port is in use", run.Error);
        Assert.DoesNotContain("now runs", run.Output);
    }

    [Theory]
    [InlineData(false, "was removed again")]
    [InlineData(true, "stays installed")]
    public async Task A_service_that_does_not_start_stays_only_if_it_was_installed_before(bool wasInstalled, string text)
    {
        if (wasInstalled)
            await InstallAsync("200GB");
        WriteProgram("systemctl", $"echo \"$@\" >>{_home}/calls; test \"$2\" != restart");

        Assert.Contains(text, (await InstallAsync("200GB")).Error);
        var calls = await File.ReadAllTextAsync(Path.Combine(_home, "calls"));
        Assert.Equal(!wasInstalled, calls.Contains("disable --now ipfs-cluster-follow-photos.service", StringComparison.Ordinal));
        Assert.Equal(wasInstalled, File.Exists(Path.Combine(_home, ".config/systemd/user/ipfs-cluster-follow-photos.service")));
    }

    [Fact]
    public void The_unit_waits_for_the_start_and_keeps_proxies_and_authorities()
    {
        var unit = CreateUnit("/bin/follow", new() { ["https_proxy"] = "p", ["NO_PROXY"] = "n", ["SSL_CERT_FILE"] = "/a", ["TERM"] = "t" });
        Assert.All(["Type=notify", "https_proxy=p", "NO_PROXY=n", "SSL_CERT_FILE=/a"], text => Assert.Contains(text, unit));
        Assert.DoesNotContain("TERM", unit);
    }

    [Theory]
    [InlineData("/a$b/follow", "/a$$b/follow")]
    [InlineData("/o'neil/follow", "/o\\x27neil/follow")]
    public void A_path_that_systemd_cannot_start_becomes_an_argument_of_the_shell(string program, string word) =>
        Assert.Contains($"ExecStart=\"/bin/sh\" \"-c\" \"exec \\x22$$0\\x22 \\x22$$\\x40\\x22\" \"{word}\" ", CreateUnit(program, []));

    [Fact]
    public void A_folder_that_cannot_hold_the_socket_of_the_API_gets_another_place_for_it()
    {
        Assert.Null(ApiSocket.Prepare(_home));
        Assert.Equal(Path.Combine(_home, "api-socket"), ApiSocket.Find(_home));

        var deep = Directory.CreateDirectory(Path.Combine(_home, new('d', 120))).FullName;
        using var detour = ApiSocket.Prepare(deep);
        using var socket = new Socket(AddressFamily.Unix, SocketType.Stream, ProtocolType.Unspecified);
        socket.Bind(new UnixDomainSocketEndPoint(ApiSocket.Find(deep)));
        Assert.True(File.Exists(ApiSocket.Find(deep)));
    }

    [Theory]
    [InlineData("200")]
    [InlineData("")]
    [InlineData("-1GB")]
    [InlineData("a lot")]
    public async Task An_invalid_budget_is_rejected_before_anything_is_written(string budget)
    {
        Assert.Contains("such as 200GB", (await InstallAsync(budget)).Error);
        Assert.False(Directory.Exists(Followers));
    }

    [Fact]
    public async Task A_start_that_does_not_get_the_lock_leaves_the_budget_alone()
    {
        await InstallAsync("200GB");

        // A record lock does not exclude its own process, so a directory stands for that of a running volunteer.
        Directory.CreateDirectory(Path.Combine(Followers, "photos", "cluster.lock"));
        var run = await FollowRun.RunAsync(Followers, ["photos", "run", "--max-size", "1GB"], new() { ["PATH"] = _home });
        Assert.Contains("obtaining execution lock", run.Error);
        Assert.Equal("200000000000\n", await File.ReadAllTextAsync(Path.Combine(Followers, "photos", "max-size")));
    }

    private string CreateUnit(string program, Dictionary<string, string> environment) =>
        UnitFile.Create(program, Follower.Find(_home, "photos", environment)!, environment);

    private async Task<FollowRun> InstallAsync(string budget)
    {
        await using var source = new FakeIpfsDaemon(_ => Step.Answer(_status, "no configuration"));
        return await FollowRun.RunAsync(
            Followers,
            ["photos", "run", "--init", $"http://127.0.0.1:{source.Port}/photos.json", "--max-size", budget, "--install"],
            new() { ["HOME"] = _home, ["PATH"] = _home });
    }

    private void WriteProgram(string name, string script)
    {
        File.WriteAllText(Path.Combine(_home, name), $"#!/bin/sh\n{script}\n");
        File.SetUnixFileMode(Path.Combine(_home, name), UnixFileMode.UserRead | UnixFileMode.UserWrite | UnixFileMode.UserExecute);
    }
}
