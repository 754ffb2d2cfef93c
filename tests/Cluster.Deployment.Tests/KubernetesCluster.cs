using System.Diagnostics;
using System.Security.Cryptography;
using Cluster.Testing.LocalIpfs;

namespace Cluster.Deployment.Tests;

/// <summary>A Kubernetes cluster of one node, with <c>deploy/kubernetes</c> applied as its first lines say. See the script <c>kubernetes</c> beside this file.</summary>
public sealed class KubernetesCluster(Containers containers) : IAsyncLifetime
{
    private static readonly TimeSpan Limit = TimeSpan.FromMinutes(3);

    /// <summary>The pods, as kubectl names them.</summary>
    public static IReadOnlyList<string> Pods { get; } = ["pod/ipfs-cluster-0", "pod/ipfs-cluster-1", "pod/ipfs-cluster-2"];

    private const string Credentials = "admin:password";

    /// <summary>The options with which <c>ipfs-cluster-ctl</c> is let in.</summary>
    public static IReadOnlyList<string> Login { get; } = ["--force-http", "--basic-auth", Credentials];

    private Process? process;
    private string enter = "";

    public async Task InitializeAsync()
    {
        var start = new ProcessStartInfo(
            Path.Combine(RepositoryPaths.Root, "tests", "Cluster.Deployment.Tests", "kubernetes"), [$"localhost/ipfs-cluster:latest={containers.ClusterImage}"])
        {
            RedirectStandardInput = true,
            RedirectStandardOutput = true,
            RedirectStandardError = true,
        };
        foreach (var (name, value) in containers.Variables)
            start.Environment[name] = value;
        process = Process.Start(start)!;
        var line = await process.StandardOutput.ReadLineAsync().WaitAsync(Limit);
        enter = line ?? throw new InvalidOperationException("Kubernetes does not start:\n" + await process.StandardError.ReadToEndAsync());

        await KubectlAsync("create", "namespace", "ipfs-cluster");
        // The strictest of the levels that a server can enforce.
        await KubectlAsync("label", "namespace", "ipfs-cluster", "pod-security.kubernetes.io/enforce=restricted");
        await KubectlAsync("create", "secret", "generic", "ipfs-cluster", "--from-literal=secret=" + Convert.ToHexStringLower(RandomNumberGenerator.GetBytes(32)),
            "--from-literal=credentials=" + Credentials);
        await KubectlAsync("apply", "--validate=strict", "-k", "deploy/kubernetes");
        await UntilReadyAsync();
    }

    public async Task DisposeAsync()
    {
        // The script ends the cluster then, also when this process was killed.
        process!.StandardInput.Close();
        await process.WaitForExitAsync().WaitAsync(Limit);
        process.Dispose();
    }

    /// <summary>Runs kubectl and returns what it printed. Warnings of the server fail the test, too.</summary>
    public async Task<string> KubectlAsync(params string[] arguments)
    {
        var (code, output, error) = await RunAsync("kubectl", ["-n", "ipfs-cluster", .. arguments]);
        Assert.True(code == 0 && error.Length == 0, $"kubectl {string.Join(' ', arguments)} ended with {code}:\n{output}{error}");
        return output;
    }

    /// <summary>Runs a program in the network of the node.</summary>
    public Task<(int ExitCode, string Output, string Error)> RunAsync(string program, params string[] arguments) => Command.TryRunAsync(enter, [program, .. arguments]);

    /// <summary>Waits until all peers run as the manifests want them, and are ready. Pods that are to be replaced must be gone.</summary>
    public async Task UntilReadyAsync()
    {
        foreach (var arguments in new string[][]
        {
            ["rollout", "status", "statefulset/ipfs-cluster", "--timeout=3m"],
            ["wait", "--for=create", "--timeout=1m", .. Pods],
            ["wait", "--for=condition=Ready", "--timeout=3m", .. Pods],
        })
        {
            var (code, output, error) = await RunAsync("kubectl", ["-n", "ipfs-cluster", .. arguments]);
            if (code != 0)
                Assert.Fail($"the peers do not become ready:\n{output}{error}{await KubectlAsync("describe", "pods")}");
        }
    }
}
