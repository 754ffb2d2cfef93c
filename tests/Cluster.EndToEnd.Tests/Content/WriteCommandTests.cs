using Cluster.EndToEnd.Tests.Clusters;

namespace Cluster.EndToEnd.Tests.Content;

/// <summary>Commands that must not succeed silently when the result differs from what a script would assume.</summary>
[Trait("Category", "Long")]
public sealed class WriteCommandTests
{
    [KuboFact]
    public async Task Updates_uploads_and_restores_say_what_they_have_kept_or_lack()
    {
        await using var cluster = await ClusterBuilder.Peers(1).StartAsync();
        var peer = cluster.Members[0].Peer;
        var file = Path.GetTempFileName();
        try
        {
            var lasting = await AddAsync("archive");
            var draft = await AddAsync("draft", "--expire-in", "1h");
            Assert.Contains("without an expiry", await RunAsync(0, "pin", "update", "--no-status", draft, lasting));

            await File.WriteAllTextAsync(file, "twice");
            Assert.DoesNotContain("pinned already", await RunAsync(0, "add", "--name", "first", file));
            Assert.Contains("has lost its name \"first\"", await RunAsync(0, "add", "--name", "second", file));
            Assert.Contains("keeps its life", await RunAsync(0, "add", "--resume", "--expire-in", "1h", file));

            await File.WriteAllTextAsync(file, "never pinned");
            var absent = (await RunAsync(0, "add", "-Q", "--no-pin", file)).Trim();
            await AddAsync("data", "--rmin", "1", "--rmax", "1", "--only", "group=default");
            foreach (var way in (string[])["--full", "--resume"])
            {
                await File.WriteAllTextAsync(file, way);
                foreach (var missing in (string[])["dta", absent])
                    Assert.Contains("would not inherit", await RunAsync(2, "add", way, "--name", "data", "--base", missing, file));
                Assert.DoesNotContain("no placement rule", await RunAsync(0, "add", way, "--name", "data", "--base", "data", file));
                var first = await RunAsync(0, "add", way, "--name", way[2..], "--base", way[2..], file);
                Assert.Contains("no placement rule is inherited", first);
            }

            await RunAsync(0, "ipfs", "gc");
            await peer.PinAsync(absent, "name=lost");
            await peer.UnpinAsync(absent);
            Assert.Contains("listed again without a copy: 1", await RunAsync(1, "pin", "restore", absent));
            Assert.Contains("| lost |", await RunAsync(0, "pin", "ls", absent));
        }
        finally
        {
            File.Delete(file);
        }

        async Task<string> AddAsync(string name, params string[] options)
        {
            await File.WriteAllTextAsync(file, name);
            return (await RunAsync(0, ["add", "-Q", "--name", name, .. options, file])).Trim();
        }

        async Task<string> RunAsync(int exitCode, params string[] arguments)
        {
            var host = $"/ip4/127.0.0.1/tcp/{peer.RestPort}";
            var result = await PublishedPrograms.RunAsync(PublishedPrograms.Ctl, ["--host", host, .. arguments]);
            Assert.True(result.ExitCode == exitCode, $"{result}\n{cluster.Logs()}");
            return result.Output;
        }
    }
}
