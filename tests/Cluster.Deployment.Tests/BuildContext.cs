namespace Cluster.Deployment.Tests;

/// <summary>A fresh clone with the files of the work tree, and local base images for its Dockerfile.</summary>
public sealed class BuildContext(Containers containers) : IAsyncDisposable
{
    private readonly string _name = $"localhost/test-{Guid.NewGuid():N}";

    public string Folder { get; } = Directory.CreateTempSubdirectory("context-").FullName;

    /// <summary>The name for the image that is built.</summary>
    public string Image => _name + "-cluster";

    public string SdkImage => _name + "-sdk";

    public string NodeImage => _name + "-node";

    /// <summary>Makes the clone and the images, with <paramref name="kind"/> as the script <c>base-image</c> has it.</summary>
    public async Task CreateAsync(string kind)
    {
        await Command.RunAsync("git", ["clone", "-q", "--shared", "--no-checkout", ".", Folder]);
        const string copy = "git ls-files -z -co --exclude-standard | tar -c --null --ignore-failed-read -T - | tar -x -C \"$0\"";
        await Command.RunAsync("sh", ["-c", copy, Folder]);
        await Command.RunAsync("tests/Cluster.Deployment.Tests/base-image", [kind, SdkImage], containers.Variables);
        await Command.RunAsync("tests/Cluster.Deployment.Tests/base-image", ["node", NodeImage], containers.Variables);
    }

    public async ValueTask DisposeAsync()
    {
        // The images of the build stage have no names, but inherit the label of their base.
        foreach (var image in new[] { SdkImage, NodeImage })
            await containers.PodmanAsync("image", "prune", "--force", "--filter", "label=base=" + image);
        await containers.PodmanAsync("rmi", "--force", "--ignore", Image, SdkImage, NodeImage);
        Directory.Delete(Folder, recursive: true);
    }
}
