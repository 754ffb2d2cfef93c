namespace Cluster.Deployment.Tests.Releases;

/// <summary>The comparison of what the files of a release import with what the manual names.</summary>
[Trait("Category", "Long")]
public sealed class RequirementTests : IDisposable
{
    // The C library has had arc4random since 2.36.
    private const string Library = "mkdir a; echo 'int arc4random(); int f() { return arc4random(); }' | gcc -shared -x c -o a/new.so -";

    private readonly string _folder = Directory.CreateTempSubdirectory("requirements-").FullName;

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    [Theory]
    [InlineData(Library + "; tar -czf cluster-micro-9.0.0-linux-arm64.tar.gz a", "needs GLIBC_2.36, but docs/start/install.md names 2.34")]
    [InlineData(Library + "; cat /bin/true a/new.so >ipfs-cluster-ctl-9.0.0-linux-amd64", "needs GLIBC_2.36, but")]
    [InlineData("echo VCRUNTIME140.dll MSVCP140.dll >ipfs-cluster-ctl-9.0.0-windows-amd64.exe", "imports MSVCP140.dll")]
    public async Task A_file_that_needs_more_than_the_manual_names_fails_the_release(string script, string message)
    {
        await Command.RunAsync("env", ["-C", _folder, "sh", "-ec", script]);

        var (code, _, error) = await Command.TryRunAsync("deploy/release/requirements", [_folder]);

        Assert.Equal(1, code);
        Assert.Contains(message, error);
    }
}
