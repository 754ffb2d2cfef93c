namespace Cluster.Deployment.Tests.Releases;

/// <summary>
/// Machines with systemd that reach only each other. Each has the folder of a release in <c>/release</c> and an ordinary account
/// <c>user</c>, but no checkout.
/// </summary>
internal sealed class ReleaseFixture(Containers containers) : IAsyncDisposable
{
    private static readonly Lazy<Task<string>> Release = new(FindOrBuildAsync);

    private readonly string _network = $"test{Guid.NewGuid():N}"[..16];
    private readonly List<string> _machines = [];

    /// <summary>Returns the folder in <c>CLUSTER_RELEASE</c>, which <c>./test long</c> sets, or else builds a release.</summary>
    public static Task<string> GetFolderAsync() => Release.Value;

    /// <summary>
    /// Returns a script that stores a folder through a client, reads it back, publishes it as a site and fetches a file of that site. It
    /// must run where the peer's ports are on loopback.
    /// </summary>
    public static string Walk(string client, string site, int peers = 1) => $$"""
        set -eux
        cd "$(mktemp -d)"
        trap 'rm -r "$PWD"' EXIT
        mkdir site && echo '<h1>{{site}}</h1>' >site/index.html && head -c 600000 /dev/urandom >site/data.bin
        cid=$({{client}} add -Q -r --wait site)
        {{client}} get -o copy "$cid"
        diff -r site copy
        test "$({{client}} status "$cid" | tee /dev/stderr | grep -c ': PINNED')" = {{peers}}
        {{client}} sites add --host {{site}}.example.org {{site}}
        {{client}} sites publish {{site}} site
        curl -fsS -H 'Host: {{site}}.example.org' http://127.0.0.1:9098/data.bin | cmp - site/data.bin
        """;

    /// <summary>Boots a machine, with further options of <c>podman run</c>.</summary>
    public async Task StartAsync(string machine, params string[] options)
    {
        var release = await GetFolderAsync();
        if (_machines.Count == 0)
            await containers.PodmanAsync("network", "create", "--internal", "--disable-dns", _network);
        _machines.Add(machine);
        await SystemdMachine.StartAsync(
            containers, GetName(machine), [$"--hostname={machine}", $"--network={_network}", $"--volume={release}:/release:O", .. options]);

        // A Kubo of the developer's would be preferred to the one under test.
        await RunAsync(machine, "useradd --create-home user && chmod 777 /release && rm -f /usr/local/bin/ipfs /usr/bin/ipfs");
    }

    public Task<string> RunAsync(string machine, string script) =>
        containers.PodmanAsync("exec", "--workdir=/release", GetName(machine), "bash", "-c", script);

    public Task<string> RunAsUserAsync(string machine, string script) => containers.PodmanAsync(
        "exec", "--user=user", "--env=HOME=/home/user", "--workdir=/home/user", GetName(machine), "bash", "-c", script);

    /// <summary>Starts a peer of the ordinary user, and waits until it is ready.</summary>
    public async Task StartPeerAsync(string machine, string command)
    {
        await RunAsUserAsync(machine, $"setsid {command} >peer.log 2>&1 </dev/null &");
        await containers.UntilAsync("IPFS Cluster is READY", "exec", GetName(machine), "cat", "/home/user/peer.log");
    }

    /// <summary>Repeats a script until it prints a text.</summary>
    public Task<string> UntilAsync(string machine, string expected, string script) =>
        containers.UntilAsync(expected, "exec", GetName(machine), "bash", "-c", script);

    public Task<(int ExitCode, string Output, string Error)> TypeAsync(string machine, string user, string command) =>
        SystemdMachine.TypeAsync(containers, GetName(machine), user, "/release", command);

    public async ValueTask DisposeAsync()
    {
        foreach (var machine in _machines)
            await SystemdMachine.RemoveAsync(containers, GetName(machine));
        if (_machines.Count > 0)
            await containers.PodmanAsync("network", "rm", _network);
    }

    private static async Task<string> FindOrBuildAsync()
    {
        if (RepositoryPaths.FromVariable("CLUSTER_RELEASE") is { } given)
            return given;
        var (code, output, error) = await Command.TryRunAsync("tests/tools/release", [], timeout: TimeSpan.FromHours(1));
        Assert.True(code == 0, output + error);
        return Path.Combine(RepositoryPaths.Root, ".test", "release");
    }

    private string GetName(string machine) => $"{_network}-{machine}";
}
