using Cluster.EndToEnd.Tests.Guides;

namespace Cluster.Deployment.Tests;

/// <summary>Types the passages of one kind in all guides, and compares the output with the pages.</summary>
internal static class GuideReader
{
    private static readonly TimeSpan Timeout = TimeSpan.FromMinutes(3);

    /// <summary>Runs a command on a machine of a guide. The reader sees its standard output, and then its errors.</summary>
    public delegate Task<(int ExitCode, string Output, string Error)> Shell(string machine, string command);

    /// <summary>Fails the test if a command does not do what its page shows.</summary>
    public static async Task CheckAsync(GuidePart part, Shell shell)
    {
        var differences = await FollowAsync(part, shell);
        Assert.True(differences.Count == 0, string.Join('\n', differences));
    }

    /// <summary>Returns the commands whose output or exit code is not that of the page.</summary>
    public static async Task<List<string>> FollowAsync(GuidePart part, Shell shell)
    {
        Guide[] guides = [.. Guide.List(part)];
        Assert.NotEmpty(guides);
        List<string> differences = [];
        foreach (var guide in guides)
        {
            var transcript = new GuideTranscript();
            try
            {
                foreach (var step in guide.GetSteps(part))
                    await TakeAsync(step, shell, transcript);
            }
            finally
            {
                await transcript.SaveAsync(guide, part);
            }

            differences.AddRange(transcript.Differences);
        }

        return differences;
    }

    private static async Task TakeAsync(Guide.Step step, Shell shell, GuideTranscript transcript)
    {
        switch (step)
        {
            case Guide.Command command:
                var (exitCode, output, error) = await shell(command.Machine, transcript.Complete(command));
                transcript.Add(command, exitCode, output + error);
                break;
            case Guide.SavedFile file:
                await RunAsync(file.Machine, file.Script);
                break;
            case Guide.Instruction { Verb: "run" } run when run.Arguments.Split(' ', 2) is [var machine, var text]:
                await RunAsync(machine, text);
                break;
            case Guide.Instruction { Verb: "wait" } wait when wait.Arguments.Split(' ', 2) is [var machine, var text]:
                await Eventually.HoldsAsync(Timeout, () => FindFailureAsync(machine, text));
                break;
            case not Guide.Instruction { Verb: "fails" }:
                throw new InvalidOperationException($"The guide has a step that the test does not know: {step}");
        }

        async Task RunAsync(string machine, string text)
        {
            if (await FindFailureAsync(machine, text) is { } failure)
                Assert.Fail(failure);
        }

        // An earlier command that differs is the likely cause.
        async Task<string?> FindFailureAsync(string machine, string text) => await shell(machine, text) is (not 0, _, _) result
            ? $"{text} fails:\n{result.Output}{result.Error}\n{string.Join('\n', transcript.Differences)}"
            : null;
    }
}
