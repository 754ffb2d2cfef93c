namespace Cluster.Deployment.Tests;

/// <summary>The drop-in image, used in the ways in which deployments use that of v1.1.6.</summary>
[Trait("Category", "Long")]
[Collection(nameof(Containers))]
public sealed class DropInImageTests(Containers containers) : IDisposable
{
    private const string Data = "/data/ipfs-cluster";

    private static readonly string Samples = GoldenFiles.GetCommittedPath("files", "folders");

    private readonly string _folder = Directory.CreateTempSubdirectory("drop-in-").FullName;

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    [ContainerFact]
    public Task A_volume_that_v1_1_6_has_filled_as_root_keeps_its_pins() => MoveAsync("0:0");

    [ContainerFact]
    public Task A_volume_that_v1_1_6_has_filled_as_user_1000_keeps_its_pins() => MoveAsync("1000:100");

    [ContainerFact]
    public async Task The_entry_script_initializes_traces_and_splits_its_arguments()
    {
        var output = await RunScriptAsync([], $"""
            DOCKER_DEBUG=1 IPFS_CLUSTER_CONSENSUS=raft /sbin/tini -s -- entrypoint.sh 'version --release' 2>&1
            grep -q '"raft":' {Data}/service.json
            stat -c %U:%G {Data}/service.json
            """);

        Assert.Matches(@"(?s)\+ exec su-exec ipfs .*\nCluster\.Micro \d.*\nipfs:users\n$", output);
    }

    [ContainerFact]
    public async Task Files_of_root_are_taken_over_except_mounts_and_the_targets_of_links()
    {
        var output = await RunScriptAsync(["-v", $"{_folder}:{Data}/.mounted:ro"], $"""
            ipfs-cluster-service init
            ln -s /etc {Data}/link
            entrypoint.sh state export
            stat -c %u {Data}/identity.json /etc /etc/passwd
            """);

        Assert.EndsWith("\n1000\n0\n0\n", output);
    }

    [ContainerFact]
    public async Task A_database_that_root_has_created_is_taken_over()
    {
        var output = await RunScriptAsync([], $"""
            su-exec ipfs ipfs-cluster-service init
            ipfs-cluster-service state export
            entrypoint.sh state export
            stat -c %u {Data}/consensus
            """);

        Assert.EndsWith("\n1000\n", output);
    }

    [ContainerFact]
    public async Task The_root_certificates_are_where_OpenSSL_looks_for_them() =>
        Assert.Contains("BEGIN CERTIFICATE", await RunScriptAsync([], "head /usr/lib/ssl/cert.pem"));

    [ContainerFact]
    public async Task An_unknown_user_without_rights_needs_only_a_folder_of_its_own()
    {
        string[] locked = ["--user=4321:4321", "--read-only", "--cap-drop=all", "--tmpfs=/tmp", "--env=IPFS_CLUSTER_PATH=/tmp/peer"];

        Assert.EndsWith("\n4321\n", await RunScriptAsync(locked, "entrypoint.sh state export; stat -c %u /tmp/peer/service.json"));
    }

    [ContainerFact]
    public async Task A_base_with_a_C_library_of_its_own_keeps_it_and_its_accounts()
    {
        var name = containers.DropInImage + "-debian";
        try
        {
            await Command.RunAsync("tests/Cluster.Deployment.Tests/base-image", ["tools", name + "-base"], containers.Variables);
            await Command.RunAsync(
                "env", [$"BASE_IMAGE={name}-base", "deploy/container/build", "--drop-in", Command.Programs, name], containers.Variables);

            const string Script = "test -L /sbin; LD_DEBUG=files ipfs-cluster-ctl --version 2>&1; entrypoint.sh state export; id -un";
            var output = await containers.PodmanAsync("run", "--rm", "--network=none", "--entrypoint=bash", name, "-ec", Script);

            Assert.Contains("calling init: /opt/ipfs-cluster/libc.so.6", output);
            Assert.EndsWith("\nroot\n", output);
        }
        finally
        {
            await containers.PodmanAsync("rmi", "--force", "--ignore", name, name + "-base");
        }
    }

    private Task<string> RunScriptAsync(string[] options, string script) =>
        containers.PodmanAsync(["run", "--rm", "--network=none", "--entrypoint=sh", .. options, containers.DropInImage, "-ec", script]);

    private async Task MoveAsync(string owner)
    {
        var project = $"move{Guid.NewGuid():N}"[..16];
        var volume = Directory.CreateDirectory($"{_folder}/cluster0").FullName;
        await Command.RunAsync("tar", ["-xJf", $"{Samples}/pebble.tar.xz", "-C", volume]);
        await Command.RunAsync("chown", ["-R", owner, volume]);
        await File.WriteAllTextAsync($"{_folder}/compose.yaml", $"""
            services:
              ipfs0:
                image: {containers.IpfsImage}
              cluster0:
                container_name: {project}
                image: {containers.DropInImage}
                depends_on: [ipfs0]
                environment:
                  CLUSTER_PEERNAME: cluster0
                  CLUSTER_IPFSHTTP_NODEMULTIADDRESS: /dns4/ipfs0/tcp/5001
                  CLUSTER_CRDT_TRUSTEDPEERS: "*"
                  CLUSTER_RESTAPI_HTTPLISTENMULTIADDRESS: /ip4/127.0.0.1/tcp/9094
                volumes:
                  - ./cluster0:{Data}
            networks:
              default:
                internal: true
            """);
        string[] compose = ["-p", project, "-f", $"{_folder}/compose.yaml"];
        try
        {
            await Command.RunAsync("podman-compose", [.. compose, "up", "-d"], containers.Variables);

            await containers.UntilAsync("5\n", "exec", project, "sh", "-c", "ipfs-cluster-ctl status | grep -c ': PINNED'");
            var pins = await containers.PodmanAsync("exec", project, "wget", "-qO-", "http://127.0.0.1:9094/allocations");
            Assert.Equal((await File.ReadAllLinesAsync($"{Samples}/pebble.jsonl")).Order(), pins.TrimEnd().Split('\n').Order());
            await containers.PodmanAsync("stop", "-t", "60", project);
            Assert.Equal("0\n", await containers.PodmanAsync("inspect", "-f", "{{.State.ExitCode}}", project));
            Assert.Empty(await Command.RunAsync("find", [volume, "!", "-uid", "1000"]));
        }
        finally
        {
            await containers.PodmanAsync("rm", "--force", "--ignore", "--depend", "--volumes", "-t", "2", project + "_ipfs0_1");
            await containers.PodmanAsync("network", "rm", "--force", project + "_default");
        }
    }
}
