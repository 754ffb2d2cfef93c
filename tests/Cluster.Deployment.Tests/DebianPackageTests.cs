using System.Globalization;

namespace Cluster.Deployment.Tests;

/// <summary>The Debian package on a machine of its own: a container with the files of this one, without the repository, and with systemd.</summary>
[Trait("Category", "Long")]
[Collection(nameof(Containers))]
public sealed class DebianPackageTests(Containers containers) : IAsyncLifetime
{
    private readonly string machine = string.Create(CultureInfo.InvariantCulture, $"machine-{Environment.ProcessId}");
    private readonly string packages = Directory.CreateTempSubdirectory("packages-").FullName;

    private string Ipfs => machine + "-ipfs";

    public async ValueTask InitializeAsync()
    {
        await Command.RunAsync("deploy/package", [Command.Programs, packages], new Dictionary<string, string> { ["DPKG_DEB_COMPRESSOR_TYPE"] = "none" });
        await SystemdMachine.StartAsync(
            containers, machine, "-v", $"{packages}:/packages:ro", "-v", $"{RepositoryPaths.Root}/deploy/ansible:/ansible:ro");
        await containers.PodmanAsync("run", "-d", "--name", Ipfs, "--network", "container:" + machine, containers.IpfsImage);
    }

    public async ValueTask DisposeAsync()
    {
        await containers.PodmanAsync("rm", "--force", "--volumes", "-t", "2", Ipfs);
        await SystemdMachine.RemoveAsync(containers, machine);
        Directory.Delete(packages, recursive: true);
    }

    [ContainerFact]
    public async Task The_package_brings_a_unit_that_systemd_starts_and_upgrades()
    {
        var package = "/packages/" + Path.GetFileName(Assert.Single(Directory.GetFiles(packages, "*.deb")));
        await RunAsync($"apt-get install -q -y {package}");
        await RunAsync("dpkg --compare-versions $(dpkg-query -W -f '${Version}' cluster-micro) gt 1.1.6");
        await RunAsync("install -d -o ipfs-cluster /mnt/disk2/cluster && echo CLUSTER_PEBBLE_FOLDER=/mnt/disk2/cluster >>/etc/default/ipfs-cluster");
        await RunAsync("systemctl start ipfs-cluster && ls /mnt/disk2/cluster/consensus/CURRENT");
        await CheckFilesAsync("/usr");
        await containers.UntilAsync(Containers.Cid, "exec", machine, "ipfs-cluster-ctl", "pin", "add", "--replication", "1", Containers.Cid);
        await containers.UntilAsync(": PINNED", "exec", machine, "ipfs-cluster-ctl", "status", Containers.Cid);
        Assert.Equal("ipfs-cluster", (await RunAsync("ps -o user:20= -C ipfs-cluster-service || ps -o user:20= $(systemctl show -P MainPID ipfs-cluster)")).Trim());

        // An upgrade restarts the peer with what the user configured.
        await RunAsync("echo CLUSTER_PEERNAME=renamed >>/etc/default/ipfs-cluster && chmod 644 /etc/default/ipfs-cluster");
        var before = await RunAsync("systemctl show -P MainPID ipfs-cluster");
        await RunAsync($"dpkg -i {package} && systemctl restart ipfs-cluster");
        await CheckFilesAsync("/usr");
        Assert.NotEqual(before, await RunAsync("systemctl show -P MainPID ipfs-cluster"));
        Assert.Contains("renamed", await RunAsync("ipfs-cluster-ctl id"), StringComparison.Ordinal);
        Assert.Contains(Containers.Cid, await RunAsync("ipfs-cluster-ctl pin ls"), StringComparison.Ordinal);

        // Another user of the machine runs a peer without the unit.
        await RunAsync("systemctl stop ipfs-cluster && useradd --create-home user && su - user -c 'ipfs-cluster-service init'");
        await containers.PodmanAsync("exec", "-d", "--user", "user", "--env", "HOME=/home/user", machine, "ipfs-cluster-service", "daemon");
        await containers.UntilAsync(Containers.Cid, "exec", machine, "ipfs-cluster-ctl", "pin", "add", "--replication", "1", Containers.Cid);
        await containers.UntilAsync(": PINNED", "exec", machine, "ipfs-cluster-ctl", "status", Containers.Cid);

        foreach (var program in new[] { "ipfs-cluster-service", "ipfs-cluster-ctl", "ipfs-cluster-follow" })
            Assert.DoesNotContain("/root/", await RunAsync($"man {program}"), StringComparison.Ordinal);
        await ShellsCompleteAsync("ipfs-cluster-ctl pin a", "add");
        await ShellsCompleteAsync("ipfs-cluster-service da", "daemon");
        await ShellsCompleteAsync("ipfs-cluster-follow mine l", "list");
        await RunAsync("dpkg --purge cluster-micro && test -e /var/lib/ipfs-cluster/identity.json");
        Assert.Equal("inactive", (await RunAsync("systemctl is-active ipfs-cluster || true")).Trim());
    }

    [ContainerFact]
    public async Task The_unit_runs_its_own_Kubo_as_the_manual_says()
    {
        await containers.PodmanAsync("stop", "-t", "2", Ipfs);
        await RunAsync("dpkg -i /packages/*.deb");
        await RunAsync("grep ^DAEMON_ARGUMENTS= /usr/share/doc/cluster-micro/docs/operate/run-at-boot.md >>/etc/default/ipfs-cluster");
        await RunAsync("systemctl enable --now ipfs-cluster || { journalctl -u ipfs-cluster; false; }");
        await AwaitReadinessAsync();
        var cid = (await RunAsync("echo kept >/tmp/file && ipfs-cluster-ctl add -Q /tmp/file")).Trim();

        const string Service = "ipfs-cluster-service --config /var/lib/ipfs-cluster";
        Assert.Contains("IPFS network: private", await RunAsync(Service + " invite 2>&1"));
        Assert.Matches("^Blocks are .*\nCan others fetch\\? Private: .*\nno problems\n$", await RunAsync(Service + " doctor"));
        Assert.Empty(await RunAsync("find /var/lib/ipfs-cluster ! -user ipfs-cluster"));
        Assert.Equal("success\n", await RunAsync("systemctl stop ipfs-cluster && systemctl show -P Result ipfs-cluster"));
        await RunAsync("systemctl start ipfs-cluster");
        await AwaitReadinessAsync();
        Assert.Equal("kept\n", await RunAsync($"curl -sS http://127.0.0.1:9098/ipfs/{cid}"));

        Task AwaitReadinessAsync() => containers.UntilAsync("ready", "exec", machine, "systemctl", "show", "-PStatusText", "ipfs-cluster");
    }

    [ContainerFact]
    public async Task The_Ansible_role_installs_a_peer_with_the_variables_of_the_former_role()
    {
        await File.WriteAllTextAsync(Path.Combine(packages, "inventory"), "[ipfs_cluster]\nlocalhost ansible_connection=local ansible_python_interpreter=/usr/bin/python3\n");
        await File.WriteAllTextAsync(Path.Combine(packages, "variables.yml"), $$"""
            ipfs_cluster_package: /packages/{{Path.GetFileName(Assert.Single(Directory.GetFiles(packages, "*.deb")))}}
            ipfs_cluster_secret: {{new string('4', 64)}}
            ipfs_cluster_peername: installed
            ipfs_cluster_restapi_users: [{username: me, password: secret}]
            ipfs_cluster_restapi_cors_allowed_origins: [https://a.example, https://b.example]
            ipfs_cluster_connection_manager_high_water: 550
            ipfs_cluster_crdt_max_batch_size: 10
            ipfs_cluster_informer_tags_tags: {group: x, region: eu}
            ipfs_cluster_replicas_scrub_interval: 240h
            """);
        const string playbook = "HOME=/root ansible-playbook -i /packages/inventory -e @/packages/variables.yml /ansible/ipfs-cluster.yml";
        await RunAsync(playbook);
        var settings = (await RunAsync("cat /etc/default/ipfs-cluster")).Split('\n');
        Assert.Superset(
            new HashSet<string>
            {
                "CLUSTER_RESTAPI_CORSALLOWEDORIGINS=\"https://a.example,https://b.example\"", "CLUSTER_CONNECTIONMANAGER_HIGHWATER=\"550\"",
                "CLUSTER_CRDT_BATCHING_MAXBATCHSIZE=\"10\"", "CLUSTER_TAGS_TAGS=\"group:x,region:eu\"", "CLUSTER_DISABLEREPINNING=\"false\"",
                "CLUSTER_REPLICAS_UNPINGRACE=\"24h\"", "CLUSTER_REPLICAS_SCRUBINTERVAL=\"240h\"",
            },
            settings.ToHashSet());
        Assert.Contains("| installed |", await RunAsync("ipfs-cluster-ctl --force-http --basic-auth me:secret id"), StringComparison.Ordinal);
        Assert.Contains("changed=0", await RunAsync(playbook), StringComparison.Ordinal);

        // The role does not shorten a grace that the operator has chosen.
        await RunAsync($"sed -i '/unpin_grace/s/24h0m0s/168h/' /var/lib/ipfs-cluster/service.json && {playbook}");
        Assert.DoesNotContain("UNPINGRACE", await RunAsync("cat /etc/default/ipfs-cluster"), StringComparison.Ordinal);
    }

    [ContainerFact]
    public async Task The_archive_installs_the_user_and_the_paths_that_its_unit_names()
    {
        await RunAsync("tar -xzf /packages/*.tar.gz -C /opt && /opt/cluster-micro-*/install && systemctl enable --now ipfs-cluster");
        await containers.UntilAsync(Containers.Cid, "exec", machine, "ipfs-cluster-ctl", "pin", "add", "--replication", "1", Containers.Cid);

        // An upgrade, while the peer runs.
        await RunAsync("echo CLUSTER_PEERNAME=renamed >>/etc/default/ipfs-cluster && /opt/cluster-micro-*/install && rm -r /opt/cluster-micro-*");
        await containers.UntilAsync("renamed              : PINNED", "exec", machine, "ipfs-cluster-ctl", "status", Containers.Cid);
        await CheckFilesAsync("/usr/local");
        await RunAsync("ls /usr/local/share/doc/cluster-micro/licenses/libssl3*");
    }

    /// <summary>Checks that the secrets are private, and that contracts, manual and licences are installed.</summary>
    private async Task CheckFilesAsync(string prefix)
    {
        Assert.Equal("600\n600\n", await RunAsync("stat -c %a /etc/default/ipfs-cluster /var/lib/ipfs-cluster/service-token"));
        await RunAsync($"cd {prefix}/share && ls ipfs-cluster/protos/ipfscluster/v1/types.proto "
            + "doc/cluster-micro/{docs/start/install.md,licenses/THIRD-PARTY-NOTICES,licenses/Microsoft.NETCore.App.txt}");
    }

    /// <summary>Each shell completes the last word of a line with what the package brought for it.</summary>
    private async Task ShellsCompleteAsync(string line, string expected)
    {
        var program = line.Split(' ')[0];
        var bash = $$"""
            . /usr/share/bash-completion/completions/{{program}}; COMP_WORDS=({{line}}) COMP_CWORD=$((${#COMP_WORDS[@]} - 1))
            $(complete -p {{program}} | sed 's/.*-F //; s/ .*//'); echo "${COMPREPLY[@]}"
            """;
        Assert.Equal(expected, (await RunAsync(bash)).Trim());
        Assert.Equal(expected, (await RunAsync($"fish -c 'complete -C \"{line}\"'")).Split('\t')[0]);

        // In a terminal, because zsh completes nowhere else. The prompt is written in two parts so that it differs from its echo.
        var typed = line[..(line.LastIndexOf(' ') + 1)] + expected;
        var zsh = $"""
            zmodload zsh/zpty
            zpty shell "zsh -f -i"
            zpty -w shell "autoload -Uz compinit; compinit -u -D; PS1=re''ady"
            zpty -r shell output '*ready*'
            zpty -w -n shell '{line}'$'\t'
            zpty -r shell output '*{typed}*'
            """;
        await File.WriteAllTextAsync(Path.Combine(packages, "complete.zsh"), zsh);
        await RunAsync("timeout 60 zsh /packages/complete.zsh");
    }

    private Task<string> RunAsync(string script) => containers.PodmanAsync("exec", machine, "bash", "-c", script);
}
