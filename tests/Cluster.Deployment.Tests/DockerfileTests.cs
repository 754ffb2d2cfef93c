namespace Cluster.Deployment.Tests;

[Trait("Category", "Long")]
[Collection(nameof(Containers))]
public sealed class DockerfileTests(Containers containers)
{
    [ContainerFact]
    public async Task The_Dockerfile_compiles_a_fresh_clone_into_programs_that_know_their_commit()
    {
        await using var context = new BuildContext(containers);
        await context.CreateAsync("sdk");
        var commit = (await Command.RunAsync("git", ["-C", context.Folder, "rev-parse", "HEAD"])).Trim();
        // What this machine has downloaded is not downloaded again.
        var packages = (await Command.RunAsync("dotnet", ["nuget", "locals", "global-packages", "--list"])).Split(": ")[1].Trim();
        string[] build =
        [
            "build", "--layers=false", "--pull=never", "--network=host", "-v", packages + ":/root/.nuget/packages:O", "-t", context.Image,
            "--build-arg", "SDK_IMAGE=" + context.SdkImage, "--build-arg", "NODE_IMAGE=" + context.NodeImage,
            "-f", Path.Combine(context.Folder, "deploy/container/Dockerfile"), context.Folder,
        ];

        var (code, output, error) = await Command.TryRunAsync("podman", build, containers.Variables, TimeSpan.FromHours(1));

        Assert.True(code == 0, output + error);
        var version = await containers.PodmanAsync("run", "--rm", "--network=none", context.Image, "version", "--release");
        Assert.EndsWith($" (commit {commit})\n", version);
    }
}
