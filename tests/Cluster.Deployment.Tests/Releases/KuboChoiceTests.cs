namespace Cluster.Deployment.Tests.Releases;

/// <summary>Which Kubo goes into a package. The candidates are small programs that only print a version.</summary>
[Trait("Category", "Long")]
public sealed class KuboChoiceTests : IDisposable
{
    private readonly string _folder = Directory.CreateTempSubdirectory("kubo-").FullName;

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    [Theory]
    [InlineData("ipfs version 0.43.2", 0, "^$")]
    [InlineData("ipfs version 0.43.2-rc1", 0, "has known faults")]
    [InlineData("ipfs version 0.100.0", 0, "^$")]
    [InlineData("ipfs version 0.40.1", 0, "warning: Kubo 0.40.1 for amd64 has known faults")]
    [InlineData("ipfs version 0.38.2", 1, "needs 0.39.0 or later")]
    [InlineData("Hello", 1, "is not Kubo")]
    public async Task A_named_Kubo_is_judged_by_its_version(string printed, int exitCode, string message)
    {
        var kubo = await CompileAsync(printed);

        var (code, output, error) = await Command.TryRunAsync("env", [$"KUBO_AMD64={kubo}", "deploy/kubo", "amd64"]);

        Assert.Equal((exitCode, exitCode == 0 ? kubo + "\n" : ""), (code, output));
        Assert.Matches(message, error);
    }

    [Theory]
    [InlineData("0.40.1", "", 1, "DHT traffic")]
    [InlineData("0.42.0", "missing-licenses", 1, "insist with KUBO_ACCEPT=crashes")]
    [InlineData("0.43.0-rc1", "", 1, "WebTransport")]
    [InlineData("0.40.1", "crashes", 0, "warning")]
    [InlineData("0.43.0", "", 0, "warning")]
    [InlineData("0.38.2", "crashes", 1, "needs 0.39.0")]
    [InlineData(@"0.43.2\ndep\texample.invalid/module\tv1.0.0\th1:\n", "crashes", 1, "such as example.invalid/module v1.0.0")]
    [InlineData(@"0.43.2\ndep\texample.invalid/module\tv1.0.0\th1:\n", "crashes,missing-licenses", 0, "")]
    public async Task A_release_takes_an_unfit_Kubo_only_if_its_maker_insists(string version, string accepted, int exitCode, string message)
    {
        var kubo = await CompileAsync("ipfs version " + version);

        var (code, _, error) = await Command.TryRunAsync(
            "env", [$"KUBO_AMD64={kubo}", $"KUBO_ACCEPT={accepted}", "GOPROXY=off", "deploy/kubo", "--release", "amd64"]);

        Assert.Equal(exitCode, code);
        Assert.Contains(message, error);
    }

    [Fact]
    public async Task A_downloaded_Kubo_must_match_its_checksum()
    {
        await Command.RunAsync("bash", ["-ec", """
            source deploy/programs.sh
            version=v$(advised_kubo)
            install -D "$1" "$0/kubo/ipfs" && mkdir "$0/$version" && cd "$0/$version"
            for file in kubo_"$version"_linux-{amd,arm}64.tar.gz; do tar -C .. -czf "$file" kubo; sha512sum "$file" >"$file.sha512"; done
            """, _folder, await CompileAsync("ipfs version 0.43.2")]);
        string[] arguments = [$"file://{_folder}", $"{_folder}/got"];
        Assert.Contains($"KUBO_ARM64={_folder}/got/arm64/kubo/ipfs\n", await Command.RunAsync("deploy/release/download-kubo", arguments));

        await Command.RunAsync("sh", ["-c", "truncate -s +1 \"$0\"/v*/*.gz", _folder]);

        Assert.Contains("does not match its checksum", (await Command.TryRunAsync("deploy/release/download-kubo", arguments)).Error);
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
