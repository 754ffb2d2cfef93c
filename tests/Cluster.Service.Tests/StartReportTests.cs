using System.Diagnostics;
using System.Net;
using System.Net.Sockets;

namespace Cluster.Service.Tests;

/// <summary>Tests of the last lines that a start prints.</summary>
public sealed class StartReportTests
{
    [Fact]
    public async Task A_start_on_a_terminal_ends_with_a_summary()
    {
        var folder = await ServiceProcessFixture.InitialisedAsync();
        var command = $"exec '{ServiceProcessFixture.Program}' --config '{folder}' daemon";
        using var process = Process.Start(new ProcessStartInfo("script", ["-qfec", command, "/dev/null"])
        {
            RedirectStandardInput = true,
            RedirectStandardOutput = true,
            Environment = { ["CLUSTER_PEERNAME"] = "one", ["CLUSTER_RESTAPI_HTTPLISTENMULTIADDRESS"] = "/ip4/0.0.0.0/tcp/9194" },
        })!;
        using var timeout = new CancellationTokenSource(TimeSpan.FromMinutes(3));
        var screen = "";
        try
        {
            while (!screen.Contains("Add a machine") && await process.StandardOutput.ReadLineAsync(timeout.Token) is { } line)
                screen += line + "\n";
        }
        finally
        {
            process.Kill(entireProcessTree: true);
        }

        Assert.Matches(@"(?s)READY.*\nPeer ""one"" is ready \(Cluster\.Micro 2\.", screen);
        Assert.Contains("  Web console    http://127.0.0.1:9194/console\n", screen);
        Assert.Contains("  Add a file     ipfs-cluster-ctl --host /ip4/127.0.0.1/tcp/9194 add FILE\n", screen);
    }

    [Fact]
    public async Task A_start_that_fails_ends_with_the_port_in_use()
    {
        using var other = new TcpListener(IPAddress.Loopback, 0);
        other.Start();
        var address = $"/ip4/127.0.0.1/tcp/{((IPEndPoint)other.LocalEndpoint).Port}";
        var variables = new Dictionary<string, string> { ["STUB_GATEWAY"] = "busy", ["CLUSTER_LISTENMULTIADDRESS"] = address };
        await using var run = ServiceProcessFixture.Start(await ServiceProcessFixture.InitialisedAsync(), ["daemon"], variables);

        Assert.Equal(1, await run.ExitAsync());
        Assert.StartsWith($"The peer did not start: cannot listen on {address}: address already", run.Text.TrimEnd().Split('\n')[^1]);
    }

    [Fact]
    public async Task A_start_that_fails_ends_with_the_error_of_the_service()
    {
        var variables = new Dictionary<string, string> { ["STUB_TRACKER"] = "refuse" };
        await using var run = ServiceProcessFixture.Start(await ServiceProcessFixture.InitialisedAsync(), ["daemon"], variables);

        Assert.Equal(1, await run.ExitAsync());
        Assert.StartsWith("The peer did not start: error creating the tracker stub: it refuses.", run.Text.TrimEnd().Split('\n')[^1]);
    }

    [Theory]
    [InlineData("state import", "put --force after the command")]
    [InlineData("state cleanup", "put --force after the command")]
    [InlineData("init", "nothing was changed")]
    public async Task A_question_without_an_answer_is_explained(string command, string advice)
    {
        var folder = await ServiceProcessFixture.InitialisedAsync();
        var script = $"'{ServiceProcessFixture.Program}' --config '{folder}' {command} </dev/null 2>&1";
        using var process = Process.Start(new ProcessStartInfo("sh", ["-c", script]) { RedirectStandardOutput = true })!;

        Assert.Contains(advice, await process.StandardOutput.ReadToEndAsync());
    }

    [Theory]
    [InlineData("deamon", "Did you mean \"ipfs-cluster-service daemon\"?")]
    [InlineData("daemon --with-ipf", "Did you mean --with-ipfs?")]
    [InlineData("init --with-ipfs", "daemon --init --with-ipfs")]
    [InlineData("daemon", "Create one with \"ipfs-cluster-service daemon --init --with-ipfs\"")]
    [InlineData("daemon invite1-AAAAAAAAAAAAAAAAAAAAAAAA", "ignoring invite1-...,")]
    [InlineData("--config /proc/version daemon", "is a file. --config takes the directory")]
    [InlineData("invite", "Create one with")]
    [InlineData("daemon --bootstrap 10.0.0.1:9096", "/ip4/10.0.0.1/tcp/9096/p2p/ID")]
    public async Task A_mistyped_command_gets_advice(string command, string advice)
    {
        await using var run = ServiceProcessFixture.Start(ServiceProcessFixture.NewFolder(), command.Split(' '));

        Assert.Equal(1, await run.ExitAsync());
        Assert.Contains(advice, run.Text);
        Assert.False(command == "deamon" && run.Text.Contains("COMMANDS"), run.Text);
    }
}
