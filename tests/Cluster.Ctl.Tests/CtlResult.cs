using Cluster.CommandLine;
using Cluster.Ctl;

namespace Cluster.Ctl.Tests;

/// <summary>Output and exit code of a run.</summary>
internal sealed record CtlResult(int Exit, string Output, string Error)
{
    /// <summary>Runs it inside of the test's process.</summary>
    public static async Task<CtlResult> OfAsync(
        IReadOnlyList<string> arguments, IReadOnlyDictionary<string, string>? environment = null, CommandLineApplication? program = null)
    {
        var (output, error) = (new StringWriter(), new StringWriter());
        var channels = new StandardStreams(output, error, TextReader.Null, environment ?? new Dictionary<string, string>());
        using var limit = new CancellationTokenSource(TimeSpan.FromSeconds(60));
        var exit = await CommandLineRunner.RunAsync(program ?? CtlProgram.Create(), arguments, channels, limit.Token);
        return new(exit, output.ToString(), error.ToString());
    }

    public static Task<CtlResult> OfAsync(params string[] arguments) => OfAsync(arguments, null);
}
