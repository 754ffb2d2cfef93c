using Cluster.CommandLine;
using Cluster.Contracts.Api.V1;
using Cluster.RestClient;

namespace Cluster.Ctl.Commands;

/// <summary>Says on standard error which peers hold up <c>ipfs gc</c> with open uploads. Its own request is silent until the end.</summary>
internal static class CollectionWatch
{
    private static readonly TimeSpan PollInterval = TimeSpan.FromSeconds(10);

    /// <summary>Returns the result of a collection, and meanwhile names each such peer once.</summary>
    public static async Task<T> AwaitAsync<T>(
        Task<T> collection, TextWriter output, CtlContext session, CancellationToken cancellationToken)
    {
        using var ended = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        var watch = WatchAsync(output, session, ended.Token);
        try
        {
            return await collection;
        }
        finally
        {
            await ended.CancelAsync();
            await watch;
        }
    }

    private static async Task WatchAsync(TextWriter output, CtlContext session, CancellationToken cancellationToken)
    {
        HashSet<string> named = [];
        try
        {
            while (true)
            {
                await Task.Delay(PollInterval, session.Clock, cancellationToken);
                var overview = await session.Client.CallAsync<Overview>(new GetOverviewRequest(), cancellationToken);
                foreach (var problem in overview.Problems)
                {
                    if (problem is not { Type: ProblemType.CollectionWaits, Count: > 0, Peer: { } peer } || !named.Add(peer.Id))
                        continue;
                    await output.PrintAsync($"{TerminalText.Escape(problem.Message)}\n");
                    await output.FlushAsync(cancellationToken);
                }
            }
        }
        catch (Exception error) when (error is ClusterApiException or OperationCanceledException)
        {
            // A peer of v1.1.6 has no overview, and the collection reports a peer that has gone away.
        }
    }
}
