using Cluster.CommandLine;
using Cluster.Contracts.Api.V1;
using Cluster.Ctl.Output;

namespace Cluster.Ctl.Commands;

/// <summary><c>health summary</c>, which is also what plain <c>health</c> runs.</summary>
internal static class HealthSummaryCommand
{
    private const int MaxRequests = 6;
    private const int WidthInPipe = 120;

    private static readonly TimeSpan PollInterval = TimeSpan.FromSeconds(1);

    public static Command Command { get; } = new("summary", "Print the verdict, the problems and the peers")
    {
        Description = """
            Says whether the cluster is healthy, and if not, what needs attention.
            "health" alone does the same. Exits with 1 unless it is healthy.

            Example:
              ipfs-cluster-ctl health summary
            """,
        Arguments = " ",
        MaxArguments = 0,
        Action = RunAsync,
    };

    private static async Task<int> RunAsync(Invocation invocation, CancellationToken cancellationToken)
    {
        var verdict = Verdict.Unspecified;
        var print = CtlContext.Command(async (_, context, token) => verdict = await PrintAsync(invocation, context, token));
        var exitCode = await print(invocation, cancellationToken);
        return exitCode == ExitCodes.Success && verdict != Verdict.Healthy ? ExitCodes.Failure : exitCode;
    }

    private static async Task<Verdict> PrintAsync(Invocation invocation, CtlContext context, CancellationToken cancellationToken)
    {
        var overview = await context.Client.CallAsync<Overview>(new GetOverviewRequest(), cancellationToken);

        // The first request starts the count of the copies, which may take longer than the peer waits for it.
        for (var requests = 1; overview is { Verdict: Verdict.Unknown, Follower: false } && requests < MaxRequests; requests++)
        {
            await Task.Delay(PollInterval, context.Clock, cancellationToken);
            overview = await context.Client.CallAsync<Overview>(new GetOverviewRequest(), cancellationToken);
        }

        if (overview.Verdict == Verdict.Unspecified)
            throw new CommandException(string.Empty, "the verdict needs the role admin or read. \"status\" shows your own pins.");
        var now = Model.GoTime.Now(context.Clock);
        var width = context.GetTableWidth(invocation) ?? WidthInPipe;
        await (context.Json
            ? JsonOutput.WriteAsync(invocation.Output, overview)
            : invocation.Output.PrintAsync(OverviewOutput.Format(overview, now, width)));
        return overview.Verdict;
    }
}
