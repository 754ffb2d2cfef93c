using Cluster.Contracts;
using Cluster.Contracts.Api.V1;
using Cluster.Gateway.Clients;
using Cluster.Hosting.PublicApi;
using Grpc.Core;
using Microsoft.Extensions.Logging;
using V1 = Cluster.Contracts.V1;

namespace Cluster.Gateway.Folders;

/// <summary>
/// Makes the changes that clients send to this peer. Those of one caller that wait for the same folder share a version, because a version
/// takes several round trips to its holders however small it is. They must touch different paths, or a file that one of them replaces
/// would be in no version at all. Thread-safe.
/// </summary>
internal sealed class FolderChanger(ServiceClients peer, ILogger logger)
{
    private const int MaxChangesPerVersion = 64;
    private const int MaxBytesPerVersion = 16 << 20;

    private readonly Lock _lock = new();
    private readonly Dictionary<LineKey, Queue<Change>> _lines = [];
    private readonly FolderCalls _calls = new(peer);
    private readonly VersionWriter _writer = new(peer, logger);

    /// <summary>Makes a change for the current caller.</summary>
    /// <exception cref="RpcException">The change has failed.</exception>
    public async Task<ChangeFolderResponse> ChangeAsync(ChangeFolderRequest request, CancellationToken cancellationToken)
    {
        ApiLimits.CheckFolderMessage(request.Message);
        if (request.Folder.Length == 0)
            throw ApiStatus.InvalidArgument("folder", "give the name or the CID of a folder");
        if (request.Steps.Count == 0)
            throw ApiStatus.InvalidArgument("steps", "give at least one step");

        // A change that names its base must not get the steps of another.
        var change = new Change(request, cancellationToken);
        var isAlone = request.ExpectedVersion.Length > 0 || Ipld.Cid.TryParse(request.Folder, out _, out _);
        var key = new LineKey(CurrentCaller.Value, request.Folder, request.Format, request.Unpin, isAlone ? change : null);
        Queue<Change>? created = null;
        lock (_lock)
        {
            if (!_lines.TryGetValue(key, out var line))
                _lines[key] = line = created = new();
            line.Enqueue(change);
        }

        // The line runs as the caller that its key names, and reports every error to its changes.
        if (created is not null)
            _ = ServeAsync(key, created);
        try
        {
            return await change.Result.Task.WaitAsync(cancellationToken);
        }
        catch (RpcException error) when (change.Key.Length > 0 && MayFollowOwnVersion(error.GetCause()))
        {
            var query = new V1.FindRepeatedRequest { Folder = request.Folder, RequestKeys = { change.Key } };
            var repeated = await _calls.FindRepeatedAsync(query, cancellationToken);
            if (!repeated.Results.TryGetValue(change.Key, out var result))
                throw;
            return result;
        }
    }

    /// <summary>Returns whether a refusal may only mean that the folder has moved on since the first call with an ID.</summary>
    private static bool MayFollowOwnVersion(ErrorCause cause) =>
        cause is ErrorCause.VersionConflict or ErrorCause.FolderDiverged or ErrorCause.NotPinned or ErrorCause.VersionUnpinned;

    /// <summary>Returns whether the error of a shared version may be due to only one of its changes.</summary>
    private static bool MayConcernOne(Exception error) =>
        error is RpcException { StatusCode: StatusCode.PermissionDenied or StatusCode.AlreadyExists }
        || error.GetCause() == ErrorCause.RequestTooLarge;

    private async Task ServeAsync(LineKey key, Queue<Change> line)
    {
        while (true)
        {
            Change first;
            lock (_lock)
            {
                if (!line.TryDequeue(out first!))
                {
                    _lines.Remove(key);
                    return;
                }
            }

            await WriteAsync([first], line);
        }
    }

    /// <summary>Makes one version. The changes that have arrived by the beginning of its turn join it.</summary>
    private async Task WriteAsync(List<Change> changes, Queue<Change>? line)
    {
        using var abandoned = new CancellationTokenSource();
        List<CancellationTokenRegistration> watches = [];
        var touched = new ChangedPaths(changes[0].Paths);
        var separatePinNote = string.Empty;
        try
        {
            Watch(changes[0]);
            var request = changes[0].Request;
            var begin = new V1.BeginChangeRequest { Folder = request.Folder, ExpectedVersion = request.ExpectedVersion };
            var response = await _writer.WriteAsync(begin, request.Unpin, JoinAndDraftAsync, abandoned.Token);
            if (response is not null && separatePinNote.Length > 0 && response.Cid != response.Base)
            {
                response.SeparatePin = true;
                response.Warnings.Add(separatePinNote);
            }

            changes.ForEach(change => change.Result.TrySetResult(response!));
        }
        catch (Exception error) when (changes.Count(static change => change.IsOpen) > 1 && MayConcernOne(error))
        {
            foreach (var change in changes.FindAll(static change => change.IsOpen))
                await WriteAsync([change], line: null);
        }
        catch (Exception error)
        {
            changes.ForEach(change => change.Result.TrySetException(FolderInput.Translate(error) ?? error));
        }
        finally
        {
            watches.ForEach(static watch => watch.Dispose());
        }

        void Watch(Change change) => watches.Add(change.Cancelled.Register(() =>
        {
            bool isWanted;
            lock (_lock)
                isWanted = changes.Exists(static each => each.IsOpen);
            if (!isWanted)
                abandoned.Cancel();
        }));

        Task<FolderDraft?> JoinAndDraftAsync(V1.FolderBase start)
        {
            abandoned.Token.ThrowIfCancellationRequested();
            separatePinNote = start.SeparatePinNote;
            var known = changes.Count;
            lock (_lock)
            {
                while (changes.Count < MaxChangesPerVersion && changes.Sum(static each => each.Bytes) < MaxBytesPerVersion
                    && line?.TryPeek(out var next) == true && !next.Paths.Exists(touched.Touches))
                {
                    changes.Add(line.Dequeue());
                    touched.Add(next.Paths);
                }
            }

            changes[known..].ForEach(Watch);
            return DraftAsync(start, changes, abandoned.Token);
        }
    }

    /// <summary>Applies the changes. One that fails gets its error, and the others are applied again without it.</summary>
    private async Task<FolderDraft?> DraftAsync(V1.FolderBase start, List<Change> changes, CancellationToken cancellationToken)
    {
        await AnswerRepeatedAsync(changes, cancellationToken);
        var blocks = new FolderBlocks(peer);
        while (changes.FindAll(static change => change.IsOpen) is [var first, ..] open)
        {
            var draft = await FolderDraft.OpenAsync(_calls, blocks, start, first.Request.Format, cancellationToken);
            if (await TryApplyAsync(draft, open, cancellationToken))
                return draft;
            blocks.ForgetNew();
        }

        return null;
    }

    /// <summary>A first call that commits after this check makes the base outdated, so the check is then made again.</summary>
    private async Task AnswerRepeatedAsync(List<Change> changes, CancellationToken cancellationToken)
    {
        if (changes.FindAll(static change => change.Key.Length > 0) is not [var first, ..] keyed)
            return;
        var query = new V1.FindRepeatedRequest { Folder = first.Request.Folder, RequestKeys = { keyed.Select(static each => each.Key) } };
        var repeated = await _calls.FindRepeatedAsync(query, cancellationToken);
        foreach (var change in keyed)
        {
            if (repeated.Results.TryGetValue(change.Key, out var result))
                change.Result.TrySetResult(result);
        }
    }

    private static async Task<bool> TryApplyAsync(FolderDraft draft, List<Change> changes, CancellationToken cancellationToken)
    {
        foreach (var change in changes)
        {
            try
            {
                foreach (var step in change.Request.Steps)
                    await draft.ApplyAsync(step, cancellationToken);
                draft.Messages.Add(change.Request.Message);
                if (change.Key.Length > 0)
                    draft.RequestKeys.Add(change.Key);
            }
            catch (Exception error) when (
                !cancellationToken.IsCancellationRequested && !(MayConcernOne(error) && changes.Count > 1)
                && FolderInput.Translate(error) is { } refusal)
            {
                change.Result.TrySetException(refusal);
                return false;
            }
        }

        return true;
    }

    private sealed record LineKey(V1.Caller? Caller, string Folder, FolderFormat? Format, bool Unpin, Change? Only);

    private sealed class Change(ChangeFolderRequest request, CancellationToken cancelled)
    {
        public ChangeFolderRequest Request => request;

        public CancellationToken Cancelled => cancelled;

        public string Key { get; } = RequestKeys.Create(request.RequestId, request);

        public List<string> Paths { get; } = [.. request.Steps.SelectMany(ChangedPaths.List)];

        public int Bytes { get; } = request.CalculateSize();

        public TaskCompletionSource<ChangeFolderResponse> Result { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);

        public bool IsOpen => !Result.Task.IsCompleted && !cancelled.IsCancellationRequested;
    }
}
