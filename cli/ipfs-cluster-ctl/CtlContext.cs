using Cluster.CommandLine;
using Cluster.Ctl.Commands;
using Cluster.Ctl.Output;
using Cluster.Model;
using Cluster.RestClient;
using Google.Protobuf;

namespace Cluster.Ctl;

/// <summary>Context of a command: the client of the API and the output format.</summary>
internal sealed class CtlContext(ClusterClient client, bool json, EndpointOptions endpoints, IAsyncDisposable? transport, TimeProvider clock)
    : IAsyncDisposable
{
    public ClusterClient Client => client;

    /// <summary><c>--enc=json</c>.</summary>
    public bool Json => json;

    /// <summary>For downloads of URLs.</summary>
    public EndpointOptions Endpoints => endpoints;

    public TimeProvider Clock => clock;

    /// <summary>Whether the requests carry a key, so that the caller may be a user with pins of its own.</summary>
    public bool HasKey { get; init; }

    /// <summary>Whether the peer runs on this machine, so that repeating an upload costs little.</summary>
    public bool IsPeerLocal { get; init; }

    public ValueTask DisposeAsync() => transport?.DisposeAsync() ?? ValueTask.CompletedTask;

    public static CtlContext Get(Invocation invocation) => (CtlContext)invocation.State!;

    /// <summary>Returns the width for tables; null if the output is JSON or goes to a script, whose format must stay.</summary>
    public int? GetTableWidth(Invocation invocation) => json ? null : invocation.Channels.OutputWidth;

    /// <summary>Calls a method of the public API for output that can do without it; null if the peer is too old to have it.</summary>
    public async Task<TResponse?> CallIfSupportedAsync<TResponse>(IMessage request, CancellationToken cancellationToken)
        where TResponse : class, IMessage, new()
    {
        try
        {
            return await client.CallAsync<TResponse>(request, cancellationToken);
        }
        catch (ClusterApiException error) when (error.Error.Code == 404)
        {
            return null;
        }
    }

    /// <summary>
    /// Runs a command and reports its errors. Scripts find those of the peer on standard output, as with v1.1.6; the explanation for
    /// people is on standard error.
    /// </summary>
    /// <param name="work">The command.</param>
    /// <param name="writesContent">Whether standard output carries a file, which no error may be mixed into.</param>
    public static Func<Invocation, CancellationToken, Task<int>> Command(
        Func<Invocation, CtlContext, CancellationToken, Task> work, bool writesContent = false) =>
        async (invocation, cancel) =>
        {
            var session = Get(invocation);
            try
            {
                await work(invocation, session, cancel);
                if (session is { Client.HasReadWithLag: true, Json: false })
                    await invocation.NoteAsync("this peer has no Raft leader, so its answer may lack recent changes.");
                return ExitCodes.Success;
            }
            catch (ClusterApiException e)
            {
                await session.PrintErrorAsync(invocation, e, writesContent);
                return e.Error.Code == 0 ? ExitCodes.Failure : ExitCodes.PeerError;
            }
            catch (InvalidRequestException e)
            {
                return await FailAsync(invocation, string.Empty, e.Message, ExitCodes.Failure);
            }
            catch (CommandException e)
            {
                return await FailAsync(invocation, e.Operation, e.Message, e.ExitCode);
            }
            catch (OperationCanceledException) when (cancel.IsCancellationRequested)
            {
                return CommandLineRunner.Cancelled;
            }
        };

    /// <summary>Runs a command that follows work of the cluster, for at most the time of <c>--timeout</c>.</summary>
    public static Func<Invocation, CancellationToken, Task<int>> WaitingCommand(
        Func<Invocation, CtlContext, CancellationToken, Task> work) =>
        Command(async (invocation, session, cancel) =>
        {
            using var limited = CancellationTokenSource.CreateLinkedTokenSource(cancel);
            if (WaitTimeout.GetGlobal(invocation) is { } timeout)
                limited.CancelAfter(timeout);
            try
            {
                await work(invocation, session, limited.Token);
            }
            catch (OperationCanceledException) when (limited.IsCancellationRequested && !cancel.IsCancellationRequested)
            {
                const string Text = "--timeout has passed. Work that has begun goes on in the cluster; \"health summary\" shows it.";
                throw new CommandException("waiting", Text, ExitCodes.WaitTimeout);
            }
        });

    /// <summary>Prints <c>error doing: text</c>.</summary>
    public static async Task<int> FailAsync(Invocation invocation, string doing, string text, int exitCode)
    {
        await invocation.Output.FlushAsync(CancellationToken.None);
        await invocation.Error.WriteAsync(TerminalText.Escape(SecretText.Hide($"{$"error {doing}".TrimEnd()}: {text}")) + "\n");
        return exitCode;
    }

    private async Task PrintErrorAsync(Invocation invocation, ClusterApiException failure, bool writesContent)
    {
        var (output, error) = (invocation.Output, failure.Error with { Message = SecretText.Hide(failure.Error.Message) });
        if (writesContent || GetTableWidth(invocation) is not null)
            await FailAsync(invocation, string.Empty, PeerErrors.Describe(failure), ExitCodes.Failure);
        else if (json)
            await JsonOutput.WriteAsync(output, error, ApiJsonWriter.Write);
        else
            await output.WriteAsync($"An error occurred:\n  Code: {error.Code}\n  Message: {TerminalText.EscapeLines(error.Message)}\n");

        // A script may read both outputs as one JSON document, which worked for the errors that a peer sends.
        await output.FlushAsync(CancellationToken.None);
        if ((!json || error.Code == 0) && PeerErrors.Advise(failure) is { } advice)
            await invocation.Error.WriteAsync(advice + "\n");
    }
}

/// <summary>A command that cannot go on for a local reason: <c>error &lt;doing&gt;: &lt;text&gt;</c>.</summary>
internal sealed class CommandException(string doing, string message, int exitCode = ExitCodes.Failure) : Exception(message)
{
    public string Operation { get; } = doing;

    public int ExitCode { get; } = exitCode;
}
