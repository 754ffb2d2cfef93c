namespace Cluster.Deployment.Tests;

/// <summary>The CronJobs of <c>deploy/kubernetes/backup.yaml</c>, turned on as the guide says.</summary>
[Trait("Category", "Long")]
[Collection(nameof(Containers))]
public sealed class BackupCronJobTests(KubernetesCluster kubernetes) : IClassFixture<KubernetesCluster>
{
    private const string Create = "ipfs-cluster-backup";
    private const string Verify = "ipfs-cluster-backup-verify";

    /// <summary>A folder among those of the node, which are removed with the cluster.</summary>
    private readonly string _folder = Path.Combine(Path.GetDirectoryName(kubernetes.OnNode[0])!, "backup");

    private string Location => $"{_folder}/{Create}/cluster";

    [ContainerFact]
    public async Task The_jobs_create_prune_and_verify_and_fail_when_a_pack_is_damaged()
    {
        await ApplyAsync();
        var cid = await RunInPeerAsync("add", "-Q", "--wait", "--rmin", "1", "--rmax", "1", "/etc/hosts");

        Assert.Contains("Created the backup", await RunJobAsync(Create, "Succeeded"));
        var id = Path.GetFileNameWithoutExtension(Assert.Single(Directory.GetFiles($"{Location}/backups")));
        var pins = await Command.RunAsync($"{Command.Programs}/ipfs-cluster-ctl", ["backup", "ls", "--id", id, Location]);
        Assert.Matches($"{cid} +saved", pins);

        // The variables of the optional secret win over those of the ConfigMap. A key replaces the password as the manifest says.
        var removal = """[{"op": "remove", "path": "/spec/jobTemplate/spec/template/spec/initContainers/0/env"}]""";
        await kubernetes.KubectlAsync("patch", "cronjob", Create, "--type=json", "-p", removal);
        await RunInPeerAsync("users", "add", "--role", "admin", "backup");
        var key = await RunInPeerAsync("keys", "create", "backup");
        await kubernetes.KubectlAsync(
            "create", "secret", "generic", Create, "--from-literal=BACKUP_KEEP=1", $"--from-literal=CLUSTER_API_KEY={key}");
        Assert.Contains("Removed 1 backup and kept 1", await RunJobAsync(Create, "Succeeded"));
        Assert.Contains(" intact", await RunJobAsync(Verify, "Succeeded"));

        await File.AppendAllTextAsync(Directory.GetFiles($"{Location}/packs", "*.car", SearchOption.AllDirectories)[0], "rot");
        Assert.Contains(".car is damaged", await RunJobAsync(Verify, "Failed"));
    }

    private async Task ApplyAsync()
    {
        foreach (var claim in new[] { Create, $"{Create}-cache" })
        {
            Directory.CreateDirectory($"{_folder}/{claim}");
            await File.WriteAllTextAsync($"{_folder}/volume.yaml", $$"""
                apiVersion: v1
                kind: PersistentVolume
                metadata: {name: {{claim}} }
                spec:
                  capacity: {storage: 200Gi}
                  accessModes: [ReadWriteOnce]
                  storageClassName: local
                  claimRef: {namespace: ipfs-cluster, name: {{claim}} }
                  local: {path: {{_folder}}/{{claim}} }
                  nodeAffinity:
                    required: {nodeSelectorTerms: [{matchExpressions: [{key: kubernetes.io/hostname, operator: Exists}]}]}
                """);
            await kubernetes.KubectlAsync("create", "-f", $"{_folder}/volume.yaml");
        }

        await Command.RunAsync("cp", ["-r", "deploy/kubernetes", $"{_folder}/manifests"]);
        await Command.RunAsync("sed", ["-i", "s/# - backup.yaml/- backup.yaml/", $"{_folder}/manifests/kustomization.yaml"]);
        await kubernetes.KubectlAsync("apply", "-k", $"{_folder}/manifests");

        // A run on the schedule would add a backup that the test does not expect.
        await kubernetes.KubectlAsync("patch", "cronjob", Create, "-p", """{"spec": {"suspend": true}}""");
        await kubernetes.UntilReadyAsync();
    }

    /// <summary>Starts the job of a CronJob now, checks the phase in which its first pod ends, and returns the pod's output.</summary>
    private async Task<string> RunJobAsync(string cronJob, string phase)
    {
        var job = $"run-{Guid.NewGuid():N}";
        await kubernetes.KubectlAsync("create", "job", job, $"--from=cronjob/{cronJob}");
        await Eventually.HoldsAsync(TimeSpan.FromMinutes(3), async () => await ReadPhaseAsync() is "" or "Pending" or "Running"
            ? await kubernetes.KubectlAsync("get", "events")
            : null);
        var (_, output, error) = await kubernetes.RunAsync("kubectl", "-n", "ipfs-cluster", "logs", "--all-containers", $"job/{job}");
        Assert.True(await ReadPhaseAsync() == phase, $"the pod of {cronJob} is not in the phase {phase}:\n{output}{error}");
        return output;

        Task<string> ReadPhaseAsync() =>
            kubernetes.KubectlAsync("get", "pods", "-l", $"job-name={job}", "-o", "jsonpath={.items[*].status.phase}");
    }

    private async Task<string> RunInPeerAsync(params string[] arguments)
    {
        string[] exec = ["-n", "ipfs-cluster", "exec", "ipfs-cluster-0", "-c", "cluster", "--", "ipfs-cluster-ctl"];
        var (code, output, error) = await kubernetes.RunAsync("kubectl", [.. exec, .. kubernetes.Login, .. arguments]);
        Assert.True(code == 0, output + error);
        return output.Trim();
    }
}
