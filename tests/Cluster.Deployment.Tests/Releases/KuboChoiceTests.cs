namespace Cluster.Deployment.Tests.Releases;

/// <summary>Which Kubo goes into a package. The candidates are small programs that only print a version.</summary>
[Trait("Category", "Long")]
public sealed class KuboChoiceTests : IDisposable
{
    private readonly string _folder = Directory.CreateTempSubdirectory("kubo-").FullName;

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    [Theory]
    [InlineData("ipfs version 0.43.1", 0, "^$")]
    [InlineData("ipfs version 0.43.0-rc1", 0, "^$")]
    [InlineData("ipfs version 0.100.0", 0, "^$")]
    [InlineData("ipfs version 0.40.1", 0, "warning: Kubo 0.40.1 for amd64 is older than 0.43")]
    [InlineData("ipfs version 0.38.2", 1, "needs 0.39 or later")]
    [InlineData("Hello", 1, "is not Kubo")]
    public async Task A_named_Kubo_is_judged_by_its_version(string printed, int exitCode, string message)
    {
        var kubo = await CompileAsync(printed);

        var (code, output, error) = await Command.TryRunAsync("env", [$"KUBO_AMD64={kubo}", "deploy/kubo", "amd64"]);

        Assert.Equal((exitCode, exitCode == 0 ? kubo + "\n" : ""), (code, output));
        Assert.Matches(message, error);
    }

    [Theory]
    [InlineData("missing", "is no executable file")]
    [InlineData("ipfs", "no program for Linux on amd64")]
    public async Task No_package_is_written_with_a_Kubo_that_is_missing_or_for_another_processor(string name, string message)
    {
        // The processor is named at this offset of an ELF file.
        const int Machine = 18;
        var kubo = await CompileAsync("ipfs version 0.43.1");
        var bytes = await File.ReadAllBytesAsync(kubo);
        bytes[Machine] = 0xb7;
        await File.WriteAllBytesAsync(kubo, bytes);

        var (code, _, error) = await Command.TryRunAsync(
            "env", [$"KUBO_AMD64={_folder}/{name}", "deploy/package", Command.Programs, $"{_folder}/packages"]);

        Assert.Equal(1, code);
        Assert.Contains(message, error);
        Assert.False(Directory.Exists($"{_folder}/packages"));
    }

    private async Task<string> CompileAsync(string printed)
    {
        await File.WriteAllTextAsync($"{_folder}/ipfs.c", $"int puts(const char *); int main(void) {{ puts(\"{printed}\"); }}");
        await Command.RunAsync("gcc", ["-o", $"{_folder}/ipfs", $"{_folder}/ipfs.c"]);
        return $"{_folder}/ipfs";
    }
}
