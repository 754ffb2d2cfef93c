using Cluster.CommandLine;
using Cluster.Hosting.Configuration;
using Cluster.Service.Commands;

namespace Cluster.Service.Tests.Setup;

public sealed class IgnoredInputTests : IDisposable
{
    private readonly string _folder = Directory.CreateTempSubdirectory("ignored-").FullName;

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    [Fact]
    public async Task Doctor_names_mistyped_keys_overridden_keys_and_an_empty_invite()
    {
        await RunAsync([], "init", "--consensus", "crdt", "--randomports");
        var path = Path.Combine(_folder, "service.json");
        var text = await File.ReadAllTextAsync(path);
        await File.WriteAllTextAsync(path, text.TrimEnd()[..^1] + """, "api": { "content": { "acess": "keys" } } }""");

        var output = await RunAsync(new() { ["CLUSTER_INVITE"] = "", ["CLUSTER_PEERNAME"] = "another name" }, "doctor");

        Assert.Contains("note [settings] api.content.acess has no effect: there is no such key. Did you mean access?", output);
        Assert.Contains("note [settings] cluster.peername in the file has no effect: CLUSTER_PEERNAME overrides it", output);
        Assert.Contains("note [settings] CLUSTER_INVITE has no effect: it is empty", output);
    }

    [Fact]
    public void The_list_of_a_start_reaches_doctor_whatever_its_keys_contain()
    {
        string[] lines = ["a\nb\0 has no effect", "c has no effect"];

        Assert.Equal(lines.Select(IgnoredInputNotes.Create), IgnoredInputNotes.Parse(IgnoredInputNotes.Format(lines)));
        Assert.InRange(IgnoredInputNotes.Format(Enumerable.Repeat(new string('\u4e00', 10_000), 1_000)).Length, 1, 40_000);
    }

    private async Task<string> RunAsync(Dictionary<string, string> environment, params string[] arguments)
    {
        var output = new StringWriter();
        var streams = new StandardStreams(output, output, TextReader.Null, environment);
        await CommandLineRunner.RunAsync(ServiceProgram.Create(), ["--config", _folder, .. arguments], streams, default);
        return output.ToString();
    }
}
