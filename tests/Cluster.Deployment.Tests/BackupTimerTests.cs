namespace Cluster.Deployment.Tests;

/// <summary>The backup timers of the Debian package, set up as the guide says, on a machine without a network.</summary>
[Trait("Category", "Long")]
[Collection(nameof(Containers))]
public sealed class BackupTimerTests(Containers containers) : IAsyncLifetime
{
    private const string Create = "ipfs-cluster-backup";
    private const string Verify = "ipfs-cluster-backup-verify";

    private readonly string _machine = $"backup-{Guid.NewGuid():N}";
    private readonly string _packages = Directory.CreateTempSubdirectory("packages-").FullName;
    private string _key = "";

    public ValueTask InitializeAsync() => ValueTask.CompletedTask;

    public async ValueTask DisposeAsync()
    {
        await SystemdMachine.RemoveAsync(containers, _machine);
        Directory.Delete(_packages, recursive: true);
    }

    [ContainerFact]
    public async Task The_timers_create_prune_and_verify_and_fail_when_content_is_missing()
    {
        await InstallAsync();
        var cid = await RunAsync("echo saved | ipfs-cluster-ctl add -Q --wait -");

        await ElapseAsync(Create, exitCode: 0);
        var first = Assert.Single(await ListBackupsAsync());
        await ElapseAsync(Create, exitCode: 0);
        var second = Assert.Single(await ListBackupsAsync());
        Assert.NotEqual(first, second);
        Assert.Matches($"{cid} +saved", await RunAsync($"ipfs-cluster-ctl backup ls --id {second} /mnt/backup"));
        Assert.Empty(await RunAsync("find /mnt/backup -mindepth 1 -perm /077"));
        await ElapseAsync(Verify, exitCode: 0);

        await RunAsync("mv /mnt/backup /mnt/unmounted; install -d -o ipfs-cluster /mnt/backup");
        await ElapseAsync(Create, exitCode: 1);
        await RunAsync("rmdir /mnt/backup; mv /mnt/unmounted /mnt/backup");

        await RunAsync("sed -i s/saved/rotty/ /mnt/backup/packs/*/*.car");
        await ElapseAsync(Verify, exitCode: 3);

        // An incomplete backup must not push out the last complete one.
        await RunAsync("echo vanishing | ipfs-cluster-ctl add -Q --wait -");
        await RunAsync("grep -rl --include '*.data' vanishing /var/lib/ipfs-cluster | xargs rm");
        await ElapseAsync(Create, exitCode: 3);
        Assert.Contains(second, await ListBackupsAsync());

        await RunAsync("dpkg --remove cluster-micro");
        Assert.Empty(await RunAsync($"find /etc/systemd/system -type l -name '{Create}*'"));
    }

    private async Task InstallAsync()
    {
        await Command.RunAsync("env", ["DPKG_DEB_COMPRESSOR_TYPE=none", "deploy/package", Command.Programs, _packages]);
        await SystemdMachine.StartAsync(containers, _machine, "--network=none", $"--volume={_packages}:/packages:ro");
        await RunAsync("""
            dpkg -i /packages/*.deb
            echo 'DAEMON_ARGUMENTS=--init --with-ipfs --ipfs-network private' >>/etc/default/ipfs-cluster
            systemctl start ipfs-cluster
            """);
        await containers.UntilAsync("freespace: ", "exec", _machine, "ipfs-cluster-ctl", "health", "metrics", "freespace");
        _key = await RunAsync("ipfs-cluster-ctl users add --role admin root >&2; ipfs-cluster-ctl keys create root");
        await RunAsync($"""
            install -d -o ipfs-cluster /mnt/backup
            install -m 600 /dev/null /etc/default/{Create}
            printf '%s\n' BACKUP_LOCATION=/mnt/backup BACKUP_KEEP=1 CLUSTER_API_KEY={_key} >/etc/default/{Create}
            systemctl enable --now {Create}.timer {Verify}.timer
            """);
    }

    /// <summary>Makes a timer believe that it has missed its time, and waits until the service that it then starts has ended.</summary>
    private async Task ElapseAsync(string unit, int exitCode)
    {
        var ended = $"systemctl show -P InactiveEnterTimestampMonotonic {unit}.service";
        var before = await RunAsync(ended);
        await RunAsync($"""
            systemctl stop {unit}.timer
            mkdir -p /run/systemd/system/{unit}.timer.d
            printf '[Timer]\nRandomizedDelaySec=0\nAccuracySec=1ms\n' >/run/systemd/system/{unit}.timer.d/test.conf
            systemctl daemon-reload
            touch -d '40 days ago' /var/lib/systemd/timers/stamp-{unit}.timer
            systemctl start {unit}.timer
            """);
        await containers.UntilAsync("ended", "exec", _machine, "bash", "-c", $"[ $({ended}) -gt {before} ] && echo ended");
        var result = await RunAsync($"systemctl show -P Result {unit}.service; systemctl show -P ExecMainStatus {unit}.service");
        if (result != $"{(exitCode == 0 ? "success" : "exit-code")}\n{exitCode}")
            Assert.Fail($"{unit} ended with {result}:\n{await RunAsync($"journalctl -u {unit}.service")}");
    }

    private async Task<string[]> ListBackupsAsync() => (await RunAsync("basename -s .json /mnt/backup/backups/*.json")).Split('\n');

    private async Task<string> RunAsync(string script) =>
        (await containers.PodmanAsync("exec", $"--env=CLUSTER_API_KEY={_key}", _machine, "bash", "-ec", script)).Trim();
}
