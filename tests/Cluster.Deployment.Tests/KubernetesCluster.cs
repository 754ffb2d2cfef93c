using System.Diagnostics;
using System.Text;
using Cluster.EndToEnd.Tests.Guides;
using Cluster.Testing.LocalIpfs;

namespace Cluster.Deployment.Tests;

/// <summary>A Kubernetes cluster of one node, with <c>deploy/kubernetes</c> applied by the commands of the guide. See the script <c>kubernetes</c> beside this file.</summary>
public sealed class KubernetesCluster(Containers containers) : IAsyncLifetime
{
    private static readonly TimeSpan Limit = TimeSpan.FromMinutes(3);

    /// <summary>The pods, as kubectl names them.</summary>
    public static IReadOnlyList<string> Pods { get; } = ["pod/ipfs-cluster-0", "pod/ipfs-cluster-1", "pod/ipfs-cluster-2"];

    /// <summary>The options with which <c>ipfs-cluster-ctl</c> is let in.</summary>
    public IReadOnlyList<string> Login { get; private set; } = [];

    /// <summary>The commands of the guide whose output was not that of the page.</summary>
    public IReadOnlyList<string> GuideDifferences { get; private set; } = [];

    /// <summary>The command line that runs a program in the network of the node.</summary>
    public string[] OnNode => [enter];

    private Process? process;
    private string enter = "";

    public async ValueTask InitializeAsync()
    {
        var start = new ProcessStartInfo(
            Path.Combine(RepositoryPaths.Root, "tests", "Cluster.Deployment.Tests", "kubernetes"), [$"localhost/cluster-micro:latest={containers.ClusterImage}"])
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

        var variables = Path.Combine(Path.GetDirectoryName(enter)!, "variables");
        GuideDifferences = await GuideReader.FollowAsync(
            GuidePart.Kubernetes, (_, command) => RunAsync("bash", "-c", "exec 2>&1; " + Guide.KeepVariables(variables, command)));
        var credentials = await KubectlAsync("get", "secret", "ipfs-cluster", "-o", "jsonpath={.data.credentials}");
        Login = ["--force-http", "--basic-auth", Encoding.UTF8.GetString(Convert.FromBase64String(credentials))];
        await UntilReadyAsync();
    }

    public async ValueTask DisposeAsync()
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
