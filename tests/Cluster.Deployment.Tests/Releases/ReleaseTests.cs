using System.Text.Json.Nodes;
using Cluster.EndToEnd.Tests.Guides;

namespace Cluster.Deployment.Tests.Releases;

/// <summary>The files of a release for amd64, installed as the manual says.</summary>
[Trait("Category", "Long")]
[Collection(nameof(Containers))]
public sealed class ReleaseTests(Containers containers) : IAsyncLifetime
{
    private const string Daemon = "ipfs-cluster-service daemon --init --with-ipfs --ipfs-network private";
    private const string KuboPath = "readlink /proc/$(pgrep -x ipfs)/exe";

    private readonly EmptyEngine _engine = new();

    public ValueTask InitializeAsync() => _engine.InitializeAsync();

    public ValueTask DisposeAsync() => _engine.DisposeAsync();

    [ContainerFact]
    public async Task The_release_has_every_file_with_a_checksum_and_a_bill_of_materials()
    {
        var folder = await ReleaseFixture.GetFolderAsync();
        var bill = JsonNode.Parse(await File.ReadAllTextAsync(Assert.Single(Directory.GetFiles(folder, "*.cdx.json"))))!;
        var version = (string)bill["metadata"]!["component"]!["version"]!;

        var expected = await Command.RunAsync("bash", ["-c", """
            printf '%s\n' cluster-micro_$0_{amd,arm}64.deb cluster-micro-$0-{linux,image,drop-in}-{amd,arm}64.tar.gz \
              ipfs-cluster-ctl-$0-{{linux,macos}-{amd,arm}64,windows-amd64.exe} cluster-micro-$0{.cdx.json,-licenses.tar.gz} CHANGELOG.md \
              Cluster.Micro.{Ctl,Contracts,Model,Ipld,Libp2p,Libp2p.Core}.$0.nupkg
            """, version]);
        var sums = await Command.RunAsync("env", ["-C", folder, "sha256sum", "--check", "SHA256SUMS"]);

        Assert.Equal(expected.TrimEnd().Split('\n').Select(static name => name + ": OK").Order(), sums.TrimEnd().Split('\n').Order());
        Assert.Superset(
            new HashSet<string>
            {
                "Kubo", "github.com/libp2p/go-libp2p", "stdlib", "Microsoft.NETCore.App", "RocksDB", "librocksdb", "zlib", "preact",
                "libc6", "tini",
            },
            bill["components"]!.AsArray().Select(static component => (string)component!["name"]!).ToHashSet());
    }

    [ContainerFact]
    public async Task Each_form_installs_as_the_guide_shows_and_then_adds_gets_and_publishes()
    {
        await using var machines = new ReleaseFixture(containers);
        foreach (var machine in new[] { "one", "two" })
            await machines.StartAsync(machine);

        // The client needs a peer, so the laptop is the account of an ordinary user on the first machine.
        await GuideReader.CheckAsync(GuidePart.Release, (machine, command) => machine switch
        {
            "three" => RunBesideEngineAsync(command),
            "laptop" => machines.TypeAsync("one", "user", command),
            _ => machines.TypeAsync(machine, "root", command),
        });

        foreach (var (machine, prefix) in new[] { ("one", "/usr"), ("two", "/usr/local") })
        {
            await machines.StartPeerAsync(machine, Daemon);
            Assert.Equal($"{prefix}/lib/ipfs-cluster/ipfs\n", await machines.RunAsUserAsync(machine, KuboPath));
            await machines.RunAsUserAsync(machine, ReleaseFixture.Walk("ipfs-cluster-ctl", "package"));
        }

        await machines.RunAsUserAsync("one", ReleaseFixture.Walk("~/.local/bin/ipfs-cluster-ctl", "file"));
        await machines.RunAsUserAsync("one", ReleaseFixture.Walk("~/.dotnet/tools/ipfs-cluster-ctl", "tool"));

        // The container finds its Kubo and its content again after a restart.
        var (code, output, error) = await RunBesideEngineAsync($$$"""
            set -e
            cid=$(echo kept | docker exec -i peer ipfs-cluster-ctl add -Q -)
            docker restart -t 60 peer
            timeout 120 sh -c 'until podman exec peer ipfs-cluster-service health --ready; do sleep 0.5; done'
            test "$(docker exec peer ipfs-cluster-ctl cat "$cid")" = kept
            export client=$(echo "$PWD"/ipfs-cluster-ctl-*-linux-amd64)
            nsenter --net --target "$(docker inspect -f '{{.State.Pid}}' peer)" bash -c "$(cat <<'END'
            {{{ReleaseFixture.Walk("$client", "image")}}}
            END
            )"
            """);
        Assert.True(code == 0, output + error);
    }

    [ContainerFact]
    public async Task The_package_replaces_the_one_with_the_old_name_and_keeps_settings_data_and_service()
    {
        var old = Directory.CreateTempSubdirectory("old-package-").FullName;
        try
        {
            // The last release that called the package ipfs-cluster.
            await Command.RunAsync("sh", ["-c", "git archive f8e59f9c -- . ':!tests' | tar -x -C \"$0\"", old]);
            var programs = RepositoryPaths.FromVariable("CLUSTER_RELEASED_OUT") ?? Command.Programs;
            await Command.RunAsync("env", ["DPKG_DEB_COMPRESSOR_TYPE=none", $"{old}/deploy/package", programs, $"{old}/packages"]);

            await ReplaceAsync($"{old}/packages", "apt-get install -q -y", isEnabled: true);
            await ReplaceAsync($"{old}/packages", "dpkg -i", isEnabled: true);
            await ReplaceAsync($"{old}/packages", "apt-get install -q -y", isEnabled: false);
        }
        finally
        {
            Directory.Delete(old, recursive: true);
        }
    }

    private async Task ReplaceAsync(string oldPackages, string install, bool isEnabled)
    {
        await using var machines = new ReleaseFixture(containers);
        await machines.StartAsync("one", $"--volume={oldPackages}:/old:ro");
        var cid = (await machines.RunAsync("one", $"""
            set -e
            exec 3>&1 >&2
            dpkg-deb --fsys-tarfile cluster-micro_*_amd64.deb | tar -xO ./usr/lib/ipfs-cluster/ipfs >/usr/local/bin/ipfs
            chmod +x /usr/local/bin/ipfs
            dpkg -i /old/*.deb
            printf '%s\n' CLUSTER_PEERNAME=kept 'DAEMON_ARGUMENTS="--init --with-ipfs --ipfs-network private"' >>/etc/default/ipfs-cluster
            systemctl {(isEnabled ? "enable --now" : "start")} ipfs-cluster
            echo stored | ipfs-cluster-ctl add -Q - >&3
            """)).Trim();

        var output = await machines.RunAsync("one", $"{install} ./cluster-micro_*_amd64.deb </dev/null && dpkg --purge ipfs-cluster");

        Assert.Equal(isEnabled ? "enabled\n" : "disabled\n", await machines.RunAsync("one", "systemctl is-enabled ipfs-cluster || true"));
        Assert.Equal(!isEnabled, output.Contains("systemctl enable --now ipfs-cluster"));
        if (!isEnabled)
            await machines.RunAsync("one", "! systemctl is-active ipfs-cluster && systemctl start ipfs-cluster");
        await machines.UntilAsync("one", "stored\n", $"systemctl is-active ipfs-cluster && ipfs-cluster-ctl cat {cid}");
        Assert.Contains("| kept |", await machines.RunAsync("one", "grep -q =kept /etc/default/ipfs-cluster && ipfs-cluster-ctl id"));
        Assert.Equal("/usr/local/bin/ipfs\n", await machines.RunAsync("one", KuboPath));
    }

    private async Task<(int ExitCode, string Output, string Error)> RunBesideEngineAsync(string command)
    {
        string[] script = ["-c", $"docker() {{ podman \"$@\"; }}; cd \"$0\"\n{command}", await ReleaseFixture.GetFolderAsync()];
        return await Command.TryRunAsync("bash", script, _engine.Variables);
    }
}
