using Cluster.CommandLine;
using static Cluster.Ctl.Tests.StubPeer;

namespace Cluster.Ctl.Tests;

/// <summary>The questions that <c>folder set</c> and <c>folder delete</c> ask on a terminal.</summary>
public sealed class FolderQuestionTests
{
    private const string Folder = """ "folder":{"name":"docs","versionCount":3,"heads":[{"id":"newest","number":"3"}]} """;

    [Theory]
    [InlineData("y", 0, 2)]
    [InlineData("n", 1, 1)]
    [InlineData("", 1, 1)]
    public async Task Set_lists_the_versions_that_would_end_and_asks(string answer, int exit, int requests)
    {
        const string Result = $$"""{{{Folder}},"droppedCount":1,"ending":[{"number":"1","cid":"bafkqaaa"}]}""";
        await using var peer = new StubPeer(Json(Result), Json(Result));

        var (code, error) = await RunAsync(peer, "folder set --keep-age 7m docs", answer);

        Assert.Equal((exit, requests), (code, peer.Requests.Count));
        Assert.Matches("(?s)bafkqaaa.*Unpin 1 version\\?", error);
        Assert.Contains("\"420s\"", peer.Requests.First());
        Assert.Equal(((bool[])[true, false])[..requests], peer.Requests.Select(static request => request.Contains("dryRun")));
    }

    [Theory]
    [InlineData("folder set --keep 5 docs", true, 2)]
    [InlineData("folder set --keep 5 --force docs", true, 1)]
    [InlineData("folder set --keep 5 docs", false, 1)]
    [InlineData("folder delete --force docs", true, 1)]
    [InlineData("folder delete docs", false, 1)]
    public async Task Nothing_is_asked_without_a_loss_with_force_or_in_a_script(string command, bool isTerminal, int requests)
    {
        await using var peer = new StubPeer(Json($$"""{{{Folder}}}"""), Json($$"""{{{Folder}}}"""));

        var (code, error) = await RunAsync(peer, command, answer: "", isTerminal);

        Assert.Equal((0, "", requests), (code, error, peer.Requests.Count));
    }

    [Theory]
    [InlineData("y", 0, 2)]
    [InlineData("", 1, 1)]
    public async Task Delete_asks_and_names_the_head_that_it_has_shown(string answer, int exit, int requests)
    {
        await using var peer = new StubPeer(Json($$"""{{{Folder}}}"""), Json("""{"versionCount":3}"""));

        var (code, error) = await RunAsync(peer, "folder delete docs", answer);

        Assert.Equal((exit, requests), (code, peer.Requests.Count));
        Assert.Contains("Delete \"docs\" with its 3 versions?", error);
        Assert.Equal(exit == 0, peer.Requests.Last().Contains("newest"));
    }

    private static async Task<(int Code, string Error)> RunAsync(StubPeer peer, string command, string answer, bool isTerminal = true)
    {
        var error = new StringWriter();
        var streams = new StandardStreams(new StringWriter(), error, new StringReader(answer), new Dictionary<string, string>())
        {
            IsTerminal = isTerminal,
            IsInputTerminal = isTerminal,
        };
        var code = await CommandLineRunner.RunAsync(CtlProgram.Create(), ["-l", peer.Host, .. command.Split(' ')], streams, default);
        return (code, error.ToString());
    }
}
