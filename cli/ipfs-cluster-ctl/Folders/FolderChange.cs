using Cluster.CommandLine;
using Cluster.Contracts;
using Cluster.Contracts.Api.V1;
using Cluster.Ctl.Commands;
using Cluster.Ctl.Output;
using Cluster.RestClient;
using Google.Protobuf;
using Google.Protobuf.WellKnownTypes;

namespace Cluster.Ctl.Folders;

/// <summary>Sends the steps of one command to the peer, which makes the change, and prints the result.</summary>
internal sealed class FolderChange(Invocation invocation, FolderPath target, FolderFormat format)
{
    /// <summary>Reports a refusal on standard error, because scripts take the standard output for the new CID.</summary>
    public static Func<Invocation, CancellationToken, Task<int>> Command(Func<Invocation, CtlContext, CancellationToken, Task> work) =>
        CtlContext.Command(async (invocation, context, cancellationToken) =>
        {
            try
            {
                await work(invocation, context, cancellationToken);
            }
            catch (ClusterApiException error) when (error.Error.Code is 400 or 404 or 409 or 412)
            {
                throw new CommandException(string.Empty, PeerErrors.Describe(error));
            }
        });

    /// <summary>Sends a request for a new version, and says so if that takes long.</summary>
    public static Task<ChangeFolderResponse> SendAsync(Invocation invocation, IMessage request, CancellationToken cancellationToken)
    {
        var answer = CtlContext.Get(invocation).Client.CallAsync<ChangeFolderResponse>(request, cancellationToken);
        return SlowAnswer.WaitAsync(invocation, answer, "the peers to store the new version");
    }

    public static async Task PrintAsync(Invocation invocation, ChangeFolderResponse changed)
    {
        var context = CtlContext.Get(invocation);
        var result = new Struct { Fields = { ["cid"] = Value.ForString(changed.Cid), ["base"] = Value.ForString(changed.Base) } };
        if (changed.Version is { } version)
            result.Fields["version"] = Value.ForNumber(version.Number);
        if (changed.Warnings.Count > 0)
            result.Fields["warnings"] = Value.ForList([.. changed.Warnings.Select(Value.ForString)]);
        await ApiCommand.PrintAsync(invocation, context, result, $"{changed.Cid}\n");
        await NoteAsync(invocation, changed.Warnings);
    }

    /// <summary>Prints no notes beside JSON, because a script may read both outputs as one document.</summary>
    public static async Task NoteAsync(Invocation invocation, params IEnumerable<string> notes)
    {
        foreach (var note in CtlContext.Get(invocation).Json ? [] : notes)
            await invocation.NoteAsync(note);
    }

    /// <summary>Returns whether the target is a directory at present.</summary>
    public async Task<bool> IsDirectoryAsync(CancellationToken cancellationToken)
    {
        try
        {
            var request = new GetContentInfoRequest { Cid = target.Cid, Path = target.Path };
            return target.Path.Length == 0
                || (await CtlContext.Get(invocation).Client.CallAsync<ContentInfo>(request, cancellationToken)).Type == EntryType.Directory;
        }
        catch (ClusterApiException error) when (error.Cause == ErrorCause.PathNotFound)
        {
            return false;
        }
    }

    /// <summary>
    /// Follows the rule of cp for one source: it gets the name of the target, unless that is a directory. Trying the name first saves a
    /// look at the target, which would fail if that is a damaged file.
    /// </summary>
    /// <param name="createSteps">Returns the steps, given whether the source gets the name of the target.</param>
    /// <param name="cancellationToken">Cancels the request.</param>
    public async Task RenameOrEnterAsync(Func<bool, IEnumerable<FolderStep>> createSteps, CancellationToken cancellationToken)
    {
        try
        {
            await RunAsync(createSteps(true), cancellationToken);
        }
        catch (ClusterApiException error) when (error.Cause == ErrorCause.IsDirectory)
        {
            await RunAsync(createSteps(false), cancellationToken);
        }
    }

    public async Task RunAsync(IEnumerable<FolderStep> steps, CancellationToken cancellationToken)
    {
        var request = new ChangeFolderRequest
        {
            Folder = target.Folder,
            Owner = invocation.Text("owner"),
            Steps = { steps },
            ExpectedVersion = target.Version,
            Unpin = invocation.Boolean("unpin"),
            Message = invocation.Text("message"),
            Format = format,
        };
        var changed = await SendAsync(invocation, request, cancellationToken);
        await PrintAsync(invocation, changed);
        if (changed.Cid == changed.Base)
            await NoteAsync(invocation, "the folder has this content already, so there is no new version.");
    }
}
