using System.Runtime.Versioning;

namespace Cluster.Follow.Tests;

/// <summary>The options of a volunteer. Scripts that record their arguments stand for systemd's programs and for Kubo.</summary>
[SupportedOSPlatform("linux")]
public sealed class VolunteerTests : IDisposable
{
    private readonly string _home = Directory.CreateTempSubdirectory("volunteer-").FullName;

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

    private Task<FollowRun> InstallAsync(string budget) => FollowRun.RunAsync(
        Followers,
        ["photos", "run", "--init", "http://127.0.0.1/never-fetched", "--max-size", budget, "--install"],
        new() { ["HOME"] = _home, ["PATH"] = _home });

    private void WriteProgram(string name, string script)
    {
        File.WriteAllText(Path.Combine(_home, name), $"#!/bin/sh\n{script}\n");
        File.SetUnixFileMode(Path.Combine(_home, name), UnixFileMode.UserRead | UnixFileMode.UserWrite | UnixFileMode.UserExecute);
    }
}
