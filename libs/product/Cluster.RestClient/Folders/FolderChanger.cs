using Cluster.Contracts;
using Cluster.Model;
using Ipld;
using static Cluster.RestClient.FolderChangeException;
using Api = Cluster.Contracts.Api.V1;

namespace Cluster.RestClient;

/// <summary>
/// Pins a changed version of a stored folder without having its files. It reads the directories on the changed paths, and sends the new
/// blocks as a delta that trusts its base. For one change only.
/// </summary>
public sealed class FolderChanger(ClusterClient client, FolderChange change, TimeProvider timeProvider)
{
    private const int MaxAttempts = 5;

    private readonly Cid _namedCid = Cid.TryParse(change.Folder, out var cid, out _) ? cid : default;
    private DeltaRequests? _requests;

    /// <summary>Whether the cluster keeps pieces with which the same change can continue after a failure.</summary>
    public bool HasPieces => _requests?.HasPieces == true;

    /// <summary>Makes the change, and returns when the new version has its minimum of copies. The base stays pinned.</summary>
    /// <returns>The new version and the one that it follows. They are equal if the change makes no difference.</returns>
    /// <exception cref="FolderChangeException">The folder does not allow the change, or another one was made at the same time.</exception>
    /// <exception cref="ClusterApiException">A request has failed.</exception>
    public async Task<(Cid Root, Cid Base)> ChangeAsync(CancellationToken cancellationToken)
    {
        try
        {
            for (var attempt = 1; ; attempt++)
            {
                try
                {
                    if (await TryChangeAsync(cancellationToken) is { } result)
                        return result;
                }
                catch (ClusterApiException error) when (
                    error.Cause == ErrorCause.NotPinned && !_namedCid.IsDefined && _requests is { HasSentRoot: false })
                {
                    // Another change has unpinned the base. The next attempt finds its version, or reports that there is none.
                }

                if (_namedCid.IsDefined || !change.IsRepeatable || attempt == MaxAttempts)
                    throw Unchanged("another version of the folder has appeared meanwhile. Run the command again with the folder's name");
                await change.NoteAsync("another version of the folder has appeared, so the change is applied to that one");
            }
        }
        catch (Exception error) when (
            error is ImportException or FullUploadException or InvalidDataException or FormatException or CarException or MultihashException
                or IOException
            || (error is ClusterApiException { Cause: ErrorCause.NoCopyAvailable } && _requests is { HasSentRoot: false }))
        {
            throw Unchanged(error.Message, error);
        }
        catch (ClusterApiException error) when (_requests is { HasSentRoot: false } && error.Cause == ErrorCause.NotPinned)
        {
            throw Unchanged($"you have no pin \"{change.Folder}\", or it was unpinned meanwhile. \"pin ls\" lists your pins", error);
        }
        catch (ClusterApiException error) when (_requests is { HasSentRoot: false } && DeltaFailure.IsUnsupported(error))
        {
            throw Unchanged($"the cluster has rejected the request, as peers of release 2.3 or earlier do: {error.Message}", error);
        }
    }

    /// <summary>The metadata includes the placement rule if the caller may set one. Otherwise the peer takes that from the base.</summary>
    private static void InheritOptions(Pin earlier, GoQuery parameters)
    {
        var inherited = PinOptionsQuery.ToValues(earlier.Options with { PinUpdate = default, Origins = [], UserAllocations = null });
        foreach (var (name, value) in inherited.Pairs)
            parameters.Set(name, value);
    }

    /// <returns>Null if nothing was pinned, because another version has appeared.</returns>
    private async Task<(Cid Root, Cid Base)?> TryChangeAsync(CancellationToken cancellationToken)
    {
        var (options, known) = (CreateDeltaOptions(), new KnownBlockSet());
        var requests = _requests = new(client, options, timeProvider);
        var baseCid = await FindBaseAsync(requests, known, cancellationToken);
        var earlier = await client.AllocationAsync(baseCid, cancellationToken);
        var before = await FolderVersions.ListAsync(client, earlier, cancellationToken);
        InheritOptions(earlier, options.Parameters);

        await using var sink = new DeltaSink(known, Task.CompletedTask, requests, options);
        var source = new FolderBlockSource(client, baseCid);
        var editor = await FolderEditor.OpenAsync(baseCid, source.Fetch, change.Import, sink, cancellationToken);
        await change.ApplyAsync(editor, new LocalImport(options).ReadPartsAsync(cancellationToken), cancellationToken);
        var root = await editor.FinishAsync(cancellationToken);
        await sink.WaitForPiecesAsync(cancellationToken);

        // A CID has one pin, and an unrelated one must neither lose its name nor get this folder's expiry.
        var existing = await FindPinAsync(root, cancellationToken);
        if (existing?.Options.Name is { } name && name != earlier.Options.Name && (name.Length > 0 || earlier.Options.HasExpiry))
            throw Unchanged($"the changed folder equals {root}, which is pinned with the name \"{name}\". Use that pin");

        await Task.Delay(before.GetDelay(timeProvider.GetUtcNow()), timeProvider, cancellationToken);
        var hasRival = _namedCid.IsDefined
            ? (await before.ListAgainAsync(client, cancellationToken)).FindRival(before, root.ToString()) is not null
            : await FindBaseAsync(requests, known, cancellationToken) != baseCid;
        if (hasRival)
            return null;

        if (root != baseCid)
        {
            await CommitAsync(sink, root, baseCid, isNew: existing is null, cancellationToken);
            await EnsureNewestAsync(sink, root, before, cancellationToken);
        }
        else if (requests.HasPieces)
        {
            await requests.DiscardPiecesAsync(cancellationToken);
        }

        return (root, baseCid);
    }

    private DeltaOptions CreateDeltaOptions() => new()
    {
        Parameters = GoQuery.Parse(string.Empty),
        ReadParts = change.ReadParts,
        Source = $"{change.Folder}\0{change.Source}",
        Base = _namedCid,
        BaseName = _namedCid.IsDefined ? string.Empty : change.Folder,
        TrustsBase = true,
        ContentBytes = change.ContentBytes,
        Progress = change.Progress,
        NoteAsync = change.NoteAsync,
    };

    /// <summary>Asks the peer for the base, so that a name selects the same pin as in any other delta.</summary>
    private async Task<Cid> FindBaseAsync(DeltaRequests requests, KnownBlockSet known, CancellationToken cancellationToken)
    {
        var refusal = new RefusedBase(client, change, timeProvider);
        while (!await requests.FindBaseAsync(known, cancellationToken))
        {
            if (requests.Base is { Length: > 0 } cid)
                throw Unchanged($"a copy of {cid} is damaged, and a new version would inherit that. \"status {cid}\" shows the copies");
            await refusal.WaitOrThrowAsync(isCid: _namedCid.IsDefined, cancellationToken);
        }

        var found = Cid.Parse(requests.Base);
        return (change.CidVersion ?? found.Version) == found.Version
            ? found
            : throw Unchanged($"the folder has a CID of version {found.Version}, so it was not added with this profile");
    }

    /// <summary>Reads only the record. <c>GetPin</c> would have the holders read all blocks of a version, to learn its size.</summary>
    private async Task<Pin?> FindPinAsync(Cid root, CancellationToken cancellationToken)
    {
        try
        {
            return await client.AllocationAsync(root, cancellationToken);
        }
        catch (ClusterApiException error) when (error.Cause == ErrorCause.NotPinned)
        {
            return null;
        }
    }

    /// <summary>Sends the root. The peer pins it before it can notice damage, and a broken version must not keep the name.</summary>
    private async Task CommitAsync(DeltaSink sink, Cid root, Cid baseCid, bool isNew, CancellationToken cancellationToken)
    {
        try
        {
            await sink.FinishAsync(root, cancellationToken);
        }
        catch (ClusterApiException error) when (DeltaFailure.IsStale(error))
        {
            throw Unchanged($"{baseCid} was unpinned or found damaged meanwhile. Run the command again", error);
        }
        catch (ClusterApiException error) when (isNew && error.Cause is ErrorCause.CopyNotHealed or ErrorCause.TooFewCopies)
        {
            // Without the base, the new pin may be all that keeps the files.
            if (await FindPinAsync(baseCid, cancellationToken) is null || await FindPinAsync(root, cancellationToken) is null)
                throw;
            await client.CallAsync<Api.Pin>(new Api.DeletePinRequest { Cid = root.ToString() }, cancellationToken);
            throw Unchanged(
                "the holders could not complete the new version, so it was unpinned again. The folder may be damaged, or a holder may "
                + $"have failed; check that with \"scrub {baseCid}\"",
                error);
        }
    }

    /// <summary>Checks that the name now selects the new version, because the next change would otherwise drop this one.</summary>
    private async Task EnsureNewestAsync(DeltaSink sink, Cid root, FolderVersions before, CancellationToken cancellationToken)
    {
        for (var attempt = 1; ; attempt++)
        {
            var after = await before.ListAgainAsync(client, cancellationToken);
            if (after.FindRival(before, root.ToString()) is { } rival)
            {
                throw new FolderChangeException(
                    $"your version {root} and the version {rival.Cid} were pinned at the same time, so each may lack the other's change. "
                    + $"To get both changes, run the command again with {rival.Cid} in place of the folder's name.");
            }

            if (after.IsNewest(root.ToString()))
                return;
            if (attempt == MaxAttempts)
            {
                throw new FolderChangeException(
                    $"your version {root} is pinned, but its name selects a version with a later date. Unpin that one, and check the "
                    + "clocks of the peers.");
            }

            // The peer's clock is behind this machine's. A repeated request gives the pin a new date.
            await Task.Delay(FolderVersions.DatePrecision, timeProvider, cancellationToken);
            await sink.FinishAsync(root, cancellationToken);
        }
    }
}
