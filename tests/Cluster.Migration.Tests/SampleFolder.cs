using System.Diagnostics;

namespace Cluster.Migration.Tests;

/// <summary>A configuration folder that v1.1.6 has written, unpacked from <c>tests/data/golden/files/folders</c>.</summary>
internal sealed class SampleFolder : IDisposable
{
    public SampleFolder(string name, string? samples = null)
    {
        Path = Directory.CreateTempSubdirectory("sample-").FullName;
        using var tar = Process.Start("tar", ["-xJf", System.IO.Path.Combine(samples ?? Samples, name + ".tar.xz"), "-C", Path]);
        tar.WaitForExit();
        Assert.Equal(0, tar.ExitCode);
    }

    public static string Samples { get; } = GoldenFiles.GetCommittedPath("files", "folders");

    public string Path { get; }

    public void Dispose() => Directory.Delete(Path, recursive: true);
}
