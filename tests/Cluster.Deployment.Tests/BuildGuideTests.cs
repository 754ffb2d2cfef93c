using Cluster.EndToEnd.Tests.Guides;

namespace Cluster.Deployment.Tests;

/// <summary>
/// Types the commands that build packages and images, and that run an image.
/// </summary>
[Trait("Category", "Long")]
[Collection(nameof(Containers))]
public sealed class BuildGuideTests : IAsyncLifetime
{
    private const string Scripts = "tests/Cluster.Deployment.Tests/";

    /// <summary>Enough to compile the programs, in case their build is not current.</summary>
    private static readonly TimeSpan Timeout = TimeSpan.FromMinutes(30);

    private readonly EmptyEngine _engine = new();

    private Dictionary<string, string> Variables => _engine.Variables;

    public ValueTask InitializeAsync() => _engine.InitializeAsync();

    public ValueTask DisposeAsync() => _engine.DisposeAsync();

    [ContainerFact]
    public async Task The_build_script_prints_what_the_guides_show()
    {
        // The script replaces out/, which other tests use. An overlay at the same path takes its writes, and the last build stays current.
        const string Overlay = """
            mkdir -p "$0/upper" "$0/work" &&
            mount -t overlay -o "lowerdir=$PWD,upperdir=$0/upper,workdir=$0/work" overlay "$PWD" && cd "$PWD" || exit
            docker() { podman "$@"; }
            """;

        await GuideReader.CheckAsync(GuidePart.Build, (_, command) =>
            Command.TryRunAsync("unshare", ["--mount", "bash", "-c", $"{Overlay}\n{command}", _engine.Folder], Variables, Timeout));
    }

    [ContainerFact]
    public async Task Docker_builds_and_runs_the_image_as_the_guide_shows()
    {
        // No base image is downloaded, and the programs under test take the place of the compilation that DockerfileTests checks.
        const string Docker = """
            docker() {
              case $1 in
                build) podman build --pull=never --network=none --volume="$0:/programs:ro" --build-arg=PROGRAMS=/programs \
                  --build-arg=SDK_IMAGE=localhost/tools --build-arg=NODE_IMAGE=localhost/node "${@:2}" ;;
                run) podman run --pull=never "${@:2}" ;;
                *) podman "$@" ;;
              esac
            }
            """;
        await Command.RunAsync(Scripts + "base-image", ["tools", "localhost/tools"], Variables);
        await Command.RunAsync(Scripts + "base-image", ["node", "localhost/node"], Variables);
        await Command.RunAsync(Scripts + "ipfs-image", ["localhost/ipfs/kubo:v0.43.2"], Variables);

        await GuideReader.CheckAsync(GuidePart.Image, async (_, command) =>
        {
            string[] script = ["-c", $"{Docker}\n{command}", Command.Programs];
            var (code, output, error) = await Command.TryRunAsync("bash", script, Variables, Timeout);

            // podman's name server prints this on a machine without a system log.
            return (code, output, error.Replace("failed to connect to syslog: Initialization", "", StringComparison.Ordinal));
        });
    }
}
