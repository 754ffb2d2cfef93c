using System.Text.Json.Nodes;
using Cluster.EndToEnd.Tests.Clusters;
using Cluster.EndToEnd.Tests.Content;
using Cluster.EndToEnd.Tests.Users;

namespace Cluster.EndToEnd.Tests.Deltas;

/// <summary>Three peers with keys behind nginx, which gives each request to the next of them. Removed content has no grace.</summary>
public sealed class BalancedCluster : SharedCluster
{
    public int Port => Cluster.ProxyPort;

    /// <summary>Keeps the caches of the commands out of the home directory.</summary>
    public IReadOnlyDictionary<string, string> Variables =>
        new Dictionary<string, string> { ["XDG_CACHE_HOME"] = Path.Join(Folder, "cache") };

    protected override ClusterBuilder Builder =>
        ClusterBuilder.Peers(3).WithKeys().WithProxy().With(json => json["replicas"]!["unpin_grace"] = "0s");

    protected override FactAttribute Requirement => new NginxFactAttribute();

    /// <summary>Returns the CID in the output of <c>add -Q</c> or <c>sites publish</c>.</summary>
    public static string ReadCid(string output) => output.Split('\n').Where(line => !line.StartsWith("note"))
        .SelectMany(line => line.Split(' ')).Last(word => word.Length > 30 && Ipld.Cid.TryParse(word, out _, out _));

    /// <summary>Returns the bytes that a command says it has sent.</summary>
    public static double ReadSent(string output)
    {
        var words = Assert.Single(output.Split('\n'), line => line.StartsWith("sent ")).Split(' ');
        return double.Parse(words[1], System.Globalization.CultureInfo.InvariantCulture) * Math.Pow(1000, "BkMG".IndexOf(words[2][0]));
    }

    public static Task KillAsync(System.Diagnostics.Process client)
    {
        client.Kill();
        return client.WaitForExitAsync();
    }

    /// <summary>Adds a user, and returns a key that all peers know.</summary>
    public async Task<string> AddUserAsync(string arguments)
    {
        var key = await Cluster.Members[0].Peer.AddUserAsync(AdminKey, arguments);
        foreach (var port in Cluster.Members.Select(member => member.Peer.RestPort))
            await UntilAsync(async () => (await TryRunAsync(key, "users ls --me", port)).Output.Contains(arguments.Split(' ')[^1]));
        return key;
    }

    public string[] GetArguments(string key, string command, int? port = null) =>
        ["--host", $"http://127.0.0.1:{port ?? Port}", "--key", key, .. command.Split(' ', StringSplitOptions.RemoveEmptyEntries)];

    public Task<(int ExitCode, string Output)> TryRunAsync(string key, string command, int? port = null) =>
        PublishedPrograms.RunAsync(PublishedPrograms.Ctl, GetArguments(key, command, port), Folder, Variables);

    public async Task<string> RunAsync(string key, string command, int? port = null)
    {
        var (code, output) = await TryRunAsync(key, command, port);
        Assert.True(code == 0, $"{command}: {code} {output}\n{Cluster.Logs()}");
        return output.Trim();
    }

    /// <summary>Runs a command, and runs an action at one step of its upload. The action gets the process of the command.</summary>
    public async Task<(int ExitCode, string Output)> RunWithFaultAsync(
        string key, string command, UploadStep step, Func<System.Diagnostics.Process, Task> fault)
    {
        var (lines, started) = (new List<string>(), new TaskCompletionSource<System.Diagnostics.Process>());
        await using var proxy = new StepProxy(Port, step, async () => await fault(await started.Task))
        {
            IsClientGone = () => started.Task is { IsCompleted: true, Result.HasExited: true },
        };
        var arguments = GetArguments(key, command, proxy.Port);
        using var client = PublishedPrograms.Start(PublishedPrograms.Ctl, arguments, Take, Take, Folder, Variables);
        started.SetResult(client);
        await client.WaitForExitAsync().WaitAsync(TimeSpan.FromMinutes(10));
        Assert.True(proxy.Action is not null, $"the upload had no step {step}: {string.Join('\n', lines)}");
        await proxy.Action;
        return (client.ExitCode, string.Join('\n', lines));

        void Take(string line)
        {
            lock (lines)
                lines.Add(line);
        }
    }

    public byte[] Write(string path, byte[] bytes)
    {
        Directory.CreateDirectory(Path.GetDirectoryName(Path.Combine(Folder, path))!);
        File.WriteAllBytes(Path.Combine(Folder, path), bytes);
        return bytes;
    }

    /// <summary>Collects garbage, and returns the number of IPFS daemons from which a file can be read.</summary>
    public Task<int> CountCopiesAsync(string path, byte[] bytes) =>
        Cluster.Members.Select(member => member.Ipfs).Where(ipfs => ipfs.IsRunning).CountCopiesAsync(path, bytes);

    /// <summary>Waits until all peers charge a user an amount within a range.</summary>
    public async Task ExpectUsageAsync(string user, long least, long most)
    {
        foreach (var member in Cluster.Members)
        {
            await Eventually.HoldsAsync(TimeSpan.FromMinutes(2), async () =>
            {
                var users = (JsonArray)(await member.Peer.JsonAsync("api/v1/users"))!["users"]!;
                var used = long.Parse((string)users.Single(each => (string?)each!["name"] == user)!["usedBytes"]!, null);
                return used >= least && used <= most ? null : $"{member} charges {used} bytes, and not {least} to {most}";
            });
        }
    }

    public Task UntilAsync(Func<Task<bool>> holds) =>
        Eventually.HoldsAsync(TimeSpan.FromMinutes(2), async () => await holds() ? null : "the condition does not hold", Cluster.Logs);
}
