using Cluster.Contracts;
using Cluster.Contracts.V1;
using Cluster.Gateway.Adder;
using Cluster.Gateway.Clients;
using Cluster.Hosting.PublicApi;
using Grpc.Core;
using Ipld;
using Microsoft.Extensions.Logging;
using Api = Cluster.Contracts.Api.V1;

namespace Cluster.Gateway.Folders;

/// <summary>Takes one version from its turn to its commit, and begins again if another version has come first. Thread-safe.</summary>
internal sealed partial class VersionWriter(ServiceClients peer, ILogger logger)
{
    /// <summary>The characters of the paths in one record.</summary>
    public const int MaxPathsLength = 16 << 10;

    private const int MaxMessagesLength = 4 << 10;
    private const int MaxConflicts = 16;

    private readonly FolderCalls _calls = new(peer);

    /// <summary>Makes a version, and returns when it has its copies and its record.</summary>
    /// <param name="request">The folder.</param>
    /// <param name="unpin">Whether the base is to be unpinned.</param>
    /// <param name="draftAsync">Applies the change to a base. It returns null if nothing is left to apply.</param>
    /// <param name="cancellationToken">Gives the change up, unless its commit has begun.</param>
    /// <returns>Null if there was no draft.</returns>
    public async Task<Api.ChangeFolderResponse?> WriteAsync(
        BeginChangeRequest request, bool unpin, Func<FolderBase, Task<FolderDraft?>> draftAsync, CancellationToken cancellationToken)
    {
        List<SentBlocks> sent = [];
        try
        {
            for (var conflicts = 0; ; conflicts++)
            {
                var start = await _calls.BeginAsync(new(request) { Conflicts = conflicts }, cancellationToken);
                try
                {
                    return await AttemptAsync(start, unpin, draftAsync, sent, cancellationToken);
                }
                catch (RpcException error)
                    when (error.GetCause() == ErrorCause.VersionConflict && start.ByName && conflicts < MaxConflicts)
                {
                    // The next beginning fails if the caller has expected the version that is gone.
                }
            }
        }
        finally
        {
            foreach (var (session, version, _) in sent)
            {
                await session.DisposeAsync();
                if (session.HasStaged)
                    await EndAsync(new() { Name = version.Name, EarlierAttempt = new(version) { IsStaged = true } });
            }
        }
    }

    /// <summary>Commits a version within its turn, and ends the turn if that fails or returns null.</summary>
    public async Task<Api.ChangeFolderResponse?> UseTurnAsync(
        FolderBase start, NewVersion version, Func<Task<Api.ChangeFolderResponse?>> commitAsync)
    {
        Api.ChangeFolderResponse? response = null;
        try
        {
            response = await commitAsync();
            response?.Version ??= version.Root == version.Base ? start.Head : null;
            return response;
        }
        catch (AddException error) when (error.Cause is ErrorCause.CopyNotHealed or ErrorCause.TooFewCopies)
        {
            var text = error.Cause == ErrorCause.CopyNotHealed
                ? "the folder is damaged, and the new version would be too. Remove or replace all damaged files in one change, or add the "
                    + $"whole folder again. 'scrub {start.Cid.ToCid()}' shows the damage"
                : $"too few holders could complete the new version. 'status {start.Cid.ToCid()}' shows them";
            throw ApiStatus.Create(StatusCode.Aborted, error.Cause, $"{text}. Nothing was changed");
        }
        finally
        {
            if (response is null)
                await EndAsync(new() { Id = version.Id, Name = version.Name });
        }
    }

    /// <summary>Commits a version whose new blocks a session has stored, and returns when it has its copies and its record.</summary>
    public static async Task<Api.ChangeFolderResponse> CommitStoredAsync(
        UploadSession session, StageVersionRequest request, long newBytes, CancellationToken cancellationToken)
    {
        var commit = new CommitRequest { Pin = session.CreatePin(request.Version.Root.ToCid()), Size = newBytes, Version = request };
        commit.Sources = new() { Base = request.Version.Base, Run = request.Run, Upload = request.Upload };
        var response = (await session.CommitAsync(commit, cancellationToken)).Change!;
        response.SingleCopy = session.HasSingleCopy;
        if (session.HasSingleCopy)
            response.Warnings.Add(SecondCopies.Warning);
        return response;
    }

    [LoggerMessage(9700, LogLevel.Warning, "a change of the folder {Name} has failed, and the next one may have to wait: {Reason}")]
    private static partial void NotEnded(ILogger logger, string name, string reason);

    private static void Describe(NewVersion version, FolderBase start, FolderDraft draft)
    {
        version.Parents.Add(new[] { start.Head?.Id, start.Merged?.Id }.OfType<string>());
        version.Paths.Add(FolderPaths.Shorten(draft.Paths, MaxPathsLength));
        version.RequestKeys.Add(draft.RequestKeys);
        version.UnpinnedSources.Add(draft.UnpinnedSources.Select(static source => source.ToByteString()));
        var length = 0;
        var messages = draft.Messages.Where(static message => message.Length > 0).Distinct();
        version.Message = string.Join('\n', messages.TakeWhile(message => (length += message.Length) <= MaxMessagesLength));
    }

    private Task<Api.ChangeFolderResponse?> AttemptAsync(
        FolderBase start, bool unpin, Func<FolderBase, Task<FolderDraft?>> draftAsync, List<SentBlocks> sent,
        CancellationToken cancellationToken)
    {
        var version = new NewVersion { Id = start.Id, Name = start.Name, Base = start.Cid, ByName = start.ByName, Unpin = unpin };
        return UseTurnAsync(start, version, async () =>
        {
            if (await draftAsync(start) is not { } draft)
                return null;
            version.Root = (await draft.Editor.FinishAsync(cancellationToken)).ToByteString();
            Describe(version, start, draft);
            return await CommitAsync(start, version, draft, sent, cancellationToken);
        });
    }

    /// <summary>Sends the new blocks to the holders of the base. Consensus then waits for the copies, and writes the record.</summary>
    private async Task<Api.ChangeFolderResponse> CommitAsync(
        FolderBase start, NewVersion version, FolderDraft draft, List<SentBlocks> sent, CancellationToken cancellationToken)
    {
        // A file that is put again unchanged heals its damaged copy.
        var root = version.Root.ToCid();
        var isSame = version.Root == version.Base;
        if (isSame && (draft.Paths.Count == 0 || !await _calls.IsDamagedAsync(root, cancellationToken)))
            return await _calls.CommitAsync(version, cancellationToken);
        var blocks = isSame ? draft.Blocks.ListAllNew() : draft.Blocks.ListNew(root);
        if (blocks.Count == 0)
            blocks.Add(new(root, await draft.Blocks.Fetch([root], cancellationToken)[0], 0));

        version.AddedBytes = long.CreateSaturating((Int128)draft.UploadedBytes + blocks.Sum(static block => (long)block.Data.Length));
        var request = new StageVersionRequest
        {
            Version = version,
            Sources = { draft.Sources.Select(static source => source.ToByteString()) },
            OnlyRemoves = draft.OnlyRemoves,
            Run = new() { Id = start.Id, TrustsBase = true },
            EarlierRoots = { sent.Where(static each => each.Session.HasStaged).Select(static each => each.Version.Root) },
        };
        using var open = peer.OpenUploads.BeginRequest(peer.Time);
        var session = new UploadSession(peer, new() { Options = start.Options.ToModel() }, logger);
        SentBlocks? kept = null;
        try
        {
            // The root is left out, because whether other users keep it must make no difference.
            await session.OpenAsync(root: default, start.Holders, cancellationToken);
            var missing = blocks.FindAll(block => block.Cid == root || !sent.Exists(each => each.Has(block.Cid, session.Peers)));
            foreach (var block in missing)
                await session.PutAsync(block, cancellationToken);
            await session.StoreAsync([root], Coverage.Delta, UploadKind.Unspecified, cancellationToken);
            version.OutlastsConflict = start.ByName && session.Bytes >= SentBlocks.MinBytes;
            kept = version.OutlastsConflict ? new(session, version, [.. missing.Select(static block => block.Cid)]) : null;

            // The blocks of earlier attempts are new to the base too, so they count against the quota.
            return await CommitStoredAsync(session, request, blocks.Sum(static block => (long)block.Data.Length), cancellationToken);
        }
        catch (RpcException error) when (kept is not null && error.GetCause() == ErrorCause.VersionConflict)
        {
            sent.Add(kept);
            throw;
        }
        finally
        {
            if (!sent.Exists(each => each.Session == session))
                await session.DisposeAsync();
        }
    }

    private async Task EndAsync(EndChangeRequest request)
    {
        try
        {
            await _calls.EndAsync(request, CancellationToken.None);
        }
        catch (RpcException error)
        {
            // The caller must get the first error. A turn and a staged pin end by themselves.
            NotEnded(logger, request.Name, error.Status.Detail);
        }
    }
}
