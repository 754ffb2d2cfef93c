using Cluster.Testing.LocalIpfs;

namespace Cluster.Deployment.Tests;

/// <summary>The manifests in <c>deploy/kubernetes</c> on a Kubernetes cluster: three peers, each beside Kubo.</summary>
[Trait("Category", "Long")]
[Collection(nameof(Containers))]
public sealed class KubernetesTests(KubernetesCluster kubernetes) : IClassFixture<KubernetesCluster>
{
    [ContainerFact]
    public void The_commands_of_the_guide_print_what_it_shows() =>
        Assert.True(kubernetes.GuideDifferences.Count == 0, string.Join('\n', kubernetes.GuideDifferences));

    [ContainerFact]
    public async Task The_link_of_an_added_file_works_through_the_service_and_through_every_peer()
    {
        await kubernetes.UntilReadyAsync();
        var service = await ServiceAsync();

        var link = await SharedFile.AddAsync(kubernetes.OnNode, [.. kubernetes.Login, "--host", service]);

        Assert.StartsWith("http://ipfs-cluster:9098/ipfs/", link);
        var pods = await kubernetes.KubectlAsync(["get", .. KubernetesCluster.Pods, "-o", "jsonpath={.items[*].status.podIP}"]);
        foreach (var address in pods.Split(' ').Append(service.Split('/')[2]))
            await SharedFile.ReadAsync(kubernetes.OnNode, link, $"{address}:9098");
    }

    [ContainerFact]
    public async Task The_server_keeps_the_manifests_as_they_are_written()
    {
        Assert.Empty(await kubernetes.KubectlAsync("diff", "-k", "deploy/kubernetes"));
    }

    [ContainerFact]
    public async Task The_REST_API_rejects_a_client_without_the_password()
    {
        await kubernetes.UntilReadyAsync();
        var (code, output, error) = await kubernetes.RunAsync(Path.Combine(Command.Programs, "ipfs-cluster-ctl"), "--host", await ServiceAsync(), "id");
        Assert.NotEqual(0, code);
        Assert.Contains("401", output + error, StringComparison.Ordinal);
    }

    [ContainerFact]
    public async Task A_peer_does_not_start_while_its_secret_lacks_the_credentials()
    {
        await kubernetes.UntilReadyAsync();
        var credentials = await kubernetes.KubectlAsync("get", "secret", "ipfs-cluster", "-o", "jsonpath={.data.credentials}");
        await kubernetes.KubectlAsync("patch", "secret", "ipfs-cluster", "-p", """{"data": {"credentials": null}}""");
        await kubernetes.KubectlAsync("delete", "pod", "ipfs-cluster-2");
        await Eventually.HoldsAsync(TimeSpan.FromMinutes(3), async () =>
        {
            var (_, pod, _) = await kubernetes.RunAsync("kubectl", "-n", "ipfs-cluster", "get", "pod", "ipfs-cluster-2", "-o", "json");
            return pod.Contains("CreateContainerConfigError", StringComparison.Ordinal) ? null : pod;
        });

        await kubernetes.KubectlAsync("patch", "secret", "ipfs-cluster", "-p", $$$"""{"data": {"credentials": "{{{credentials}}}"}}""");
        await kubernetes.UntilReadyAsync();
        var (_, output, error) = await kubernetes.RunAsync("kubectl", "-n", "ipfs-cluster", "exec", "ipfs-cluster-2", "-c", "cluster", "--", "ipfs-cluster-ctl", "id");
        Assert.Contains("401", output + error, StringComparison.Ordinal);
    }

    [ContainerFact]
    public async Task The_peers_offer_the_space_of_their_volumes()
    {
        await kubernetes.UntilReadyAsync();
        await UntilAsync(static metrics => metrics.Split("| freespace: 95 GB", StringSplitOptions.None).Length == 4, "health", "metrics", "freespace");
    }

    [ContainerFact]
    public async Task The_API_of_the_IPFS_daemon_is_open_within_its_pod_only()
    {
        await kubernetes.UntilReadyAsync();
        var address = await kubernetes.KubectlAsync("get", "pod", "ipfs-cluster-0", "-o", "jsonpath={.status.podIP}");
        Assert.Equal((0, "", ""), await ConnectAsync(9094));
        Assert.Contains("Connection refused", (await ConnectAsync(5001)).Error, StringComparison.Ordinal);

        Task<(int ExitCode, string Output, string Error)> ConnectAsync(int port) => kubernetes.RunAsync("bash", "-c", $"exec 3<>/dev/tcp/{address}/{port}");
    }

    [ContainerFact]
    public async Task A_file_added_through_the_service_is_on_all_peers_and_survives_their_pods()
    {
        await kubernetes.UntilReadyAsync();
        // The service may choose any peer, which needs the metrics of all three to allocate.
        foreach (var pod in KubernetesCluster.Pods)
            await UntilAsync(pod, static metrics => metrics.Split("| freespace: ", StringSplitOptions.None).Length == 4, "health", "metrics", "freespace");
        var (code, added, error) = await kubernetes.RunAsync(
            Path.Combine(Command.Programs, "ipfs-cluster-ctl"), [.. kubernetes.Login, "--host", await ServiceAsync(), "add", "--wait", "--rmin", "3", "--rmax", "3",
            Path.Combine(RepositoryPaths.Root, "README.md")]);
        Assert.True(code == 0, added + error);
        var cid = added.Split(' ')[1];
        var peer = await IdAsync();
        var link = $"http://{(await ServiceAsync()).Split('/')[2]}:9098/ipfs/{cid}";
        Assert.Equal(await File.ReadAllTextAsync(Path.Combine(RepositoryPaths.Root, "README.md")), (await kubernetes.RunAsync("curl", "-fsS", link)).Output);

        await kubernetes.KubectlAsync("delete", "pod", "ipfs-cluster-1");
        await kubernetes.UntilReadyAsync();
        Assert.Equal(peer, await IdAsync());
        Assert.Equal($"{cid} recursive\n", await kubernetes.KubectlAsync("exec", "ipfs-cluster-1", "-c", "ipfs", "--", "ipfs", "pin", "ls", cid));
        // By the name of the service, from a pod.
        await UntilAsync(static status => status.Split(": PINNED", StringSplitOptions.None).Length == 4, "--host", "/dns4/ipfs-cluster/tcp/9094", "status", cid);

        async Task<string> IdAsync() => (await kubernetes.KubectlAsync(["exec", "ipfs-cluster-1", "-c", "cluster", "--", "ipfs-cluster-ctl", .. kubernetes.Login, "id"])).Split(' ')[0];
    }

    [ContainerFact]
    public async Task Requests_through_the_service_succeed_during_a_rolling_update()
    {
        await kubernetes.UntilReadyAsync();
        var service = await ServiceAsync();
        await kubernetes.KubectlAsync("rollout", "restart", "statefulset/ipfs-cluster");
        var update = kubernetes.UntilReadyAsync();
        var requests = 0;
        for (; !update.IsCompleted; requests++)
        {
            var (code, output, error) = await kubernetes.RunAsync(Path.Combine(Command.Programs, "ipfs-cluster-ctl"), [.. kubernetes.Login, "--host", service, "id"]);
            Assert.True(code == 0, $"request {requests} failed:\n{output}{error}");
        }

        await update;
        Assert.True(requests > 10, $"{requests} requests");
    }

    [ContainerFact]
    public async Task A_peer_with_a_service_that_hangs_is_restarted()
    {
        await kubernetes.UntilReadyAsync();
        Assert.Equal("0", await kubernetes.KubectlAsync("get", "pod", "ipfs-cluster-0", "-o", "jsonpath={.status.containerStatuses[0].restartCount}"));

        // Another cluster on this machine may have a pod of the same name, so the process is found by the pod's control group.
        var pod = await kubernetes.KubectlAsync("get", "pod", "ipfs-cluster-0", "-o", "jsonpath={.metadata.uid}");
        var (code, output, error) = await kubernetes.RunAsync(
            "bash", "-c", $"kill -STOP $(for id in $(pgrep -x cluster-monitor); do grep -qs pod{pod} /proc/$id/cgroup && echo $id; done)");
        Assert.True(code == 0, output + error);
        await kubernetes.KubectlAsync("wait", "--timeout=4m", "--for=jsonpath={.status.containerStatuses[0].restartCount}=1", "pod/ipfs-cluster-0");
        await kubernetes.UntilReadyAsync();
        Assert.Contains("monitor: no answer within 5 s", await kubernetes.KubectlAsync("get", "events", "-o", "jsonpath={.items[*].message}"), StringComparison.Ordinal);
    }

    [ContainerFact]
    public async Task Maintenance_of_nodes_takes_one_peer_at_a_time()
    {
        await kubernetes.UntilReadyAsync();
        await kubernetes.KubectlAsync("wait", "--for=jsonpath={.status.disruptionsAllowed}=1", "pdb/ipfs-cluster");
        Assert.Equal((0, ""), await EvictAsync("ipfs-cluster-2"));
        var (code, error) = await EvictAsync("ipfs-cluster-1");
        Assert.NotEqual(0, code);
        Assert.Contains("Cannot evict pod as it would violate the pod's disruption budget.", error, StringComparison.Ordinal);
        await kubernetes.KubectlAsync("wait", "--timeout=2m", "--for=delete", "pod/ipfs-cluster-2");
    }

    [ContainerFact]
    public async Task Peers_stop_in_order_and_find_each_other_at_new_addresses()
    {
        await kubernetes.UntilReadyAsync();
        var stopped = Task.WhenAll(KubernetesCluster.Pods.Select(
            pod => kubernetes.KubectlAsync("wait", "--timeout=2m", "--for=jsonpath={.status.containerStatuses[0].state.terminated.exitCode}=0", pod)));
        await kubernetes.KubectlAsync("scale", "statefulset/ipfs-cluster", "--replicas=0");
        await stopped;
        await kubernetes.KubectlAsync(["wait", "--timeout=2m", "--for=delete", .. KubernetesCluster.Pods]);

        await kubernetes.KubectlAsync("scale", "statefulset/ipfs-cluster", "--replicas=3");
        await kubernetes.UntilReadyAsync();
        await UntilAsync(static peers => peers.Split("| Sees 2 other peers", StringSplitOptions.None).Length == 4, "peers", "ls");
    }

    /// <summary>The address of the REST API's service, for programs on the node.</summary>
    private async Task<string> ServiceAsync() => $"/ip4/{await kubernetes.KubectlAsync("get", "service", "ipfs-cluster", "-o", "jsonpath={.spec.clusterIP}")}/tcp/9094";

    /// <summary>Runs <c>ipfs-cluster-ctl</c> in a pod until it prints what is expected.</summary>
    private Task UntilAsync(Predicate<string> expected, params string[] arguments) => UntilAsync("ipfs-cluster-0", expected, arguments);

    private async Task UntilAsync(string pod, Predicate<string> expected, params string[] arguments)
    {
        using var limit = new CancellationTokenSource(TimeSpan.FromMinutes(2));
        while (true)
        {
            var output = await kubernetes.KubectlAsync(["exec", pod, "-c", "cluster", "--", "ipfs-cluster-ctl", .. kubernetes.Login, .. arguments]);
            if (expected(output))
                return;
            Assert.False(limit.IsCancellationRequested, output);
            await Task.Delay(200);
        }
    }

    /// <summary>Asks the server to end a pod as <c>kubectl drain</c> does for all pods of a node.</summary>
    private async Task<(int ExitCode, string Error)> EvictAsync(string pod)
    {
        var file = Path.GetTempFileName();
        await File.WriteAllTextAsync(file, $$$"""{"apiVersion": "policy/v1", "kind": "Eviction", "metadata": {"name": "{{{pod}}}", "namespace": "ipfs-cluster"}}""");
        var (code, _, error) = await kubernetes.RunAsync("kubectl", "create", "--raw", $"/api/v1/namespaces/ipfs-cluster/pods/{pod}/eviction", "-f", file);
        File.Delete(file);
        return (code, error);
    }
}
