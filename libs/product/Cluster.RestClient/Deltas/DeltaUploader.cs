using Cluster.Contracts;
using Cluster.Model;
using Ipld;
using Api = Cluster.Contracts.Api.V1;

namespace Cluster.RestClient;

/// <summary>Adds content without sending the blocks that an earlier version or an interrupted run has. For one upload only.</summary>
public sealed class DeltaUploader(ClusterClient client, DeltaOptions options, TimeProvider timeProvider)
{
    /// <summary>Smaller content often changes as a whole, which needs no explanation.</summary>
    private const int MinBytesForAdvice = 1 << 20;

    private readonly DeltaRequests _requests = new(client, options, timeProvider);

    /// <summary>The bytes of the content, once all of it has been read; until then 0.</summary>
    private long _totalBytes;

    /// <summary>Whether the cluster keeps pieces with which the same upload can continue after a failure.</summary>
    public bool HasPieces => _requests.HasPieces;

    /// <summary>The base that the ordinary add must name, so that its holders look for damage; null if none is suspected.</summary>
    public string? DoubtedBase { get; private set; }

    /// <summary>Uploads the content, and returns when it has its minimum of copies.</summary>
    /// <returns>Null if the caller must make an ordinary add instead.</returns>
    /// <exception cref="ClusterApiException">The upload has failed, and an ordinary add would not help.</exception>
    public async Task<DeltaResult?> UploadAsync(CancellationToken cancellationToken)
    {
        try
        {
            return await SendOrListAgainAsync(cancellationToken);
        }
        catch (FullUploadException error)
        {
            await GiveUpAsync(error.Message, cancellationToken);
        }
        catch (ClusterApiException error) when (DeltaFailure.NeedsFullUpload(error, HasPieces, options.KeepsPiecesAtQuota))
        {
            if (error.Cause == ErrorCause.QuotaExceeded && !HasPieces && await ExceedsQuotaAsync(cancellationToken))
                throw;
            if (error.Cause is ErrorCause.CopyNotHealed or ErrorCause.TooFewCopies && _requests.HasBase)
                DoubtedBase = _requests.Base;
            await GiveUpAsync(Explain(error), cancellationToken);
        }

        return null;
    }

    /// <summary>Returns the reason for sending everything; null if the ordinary add will most likely report the same error.</summary>
    private string? Explain(ClusterApiException error) => error.Cause switch
    {
        ErrorCause.TooFewCopies => "the peers could not complete the content from its base",
        ErrorCause.CopyNotHealed => "a copy of this content is damaged",
        ErrorCause.FullUploadNeeded => error.Message,
        ErrorCause.QuotaExceeded => "only the whole content can show whether it fits the quota",
        _ when DeltaFailure.IsStale(error) => "the cluster lacks blocks that were left out",
        _ when DeltaFailure.IsUnsupported(error) => "the peer has rejected a partial upload",
        ErrorCause.Unspecified when _requests.HasListed => $"a part of the upload has failed with {error.Error.Code}",
        _ => null,
    };

    private async Task<DeltaResult?> SendOrListAgainAsync(CancellationToken cancellationToken)
    {
        try
        {
            return await SendAsync(cancellationToken);
        }
        catch (ClusterApiException error) when (DeltaFailure.IsStale(error))
        {
            // The next pieces may go out before the list has shown that the base is gone.
            await options.CheckBaseAsync(cancellationToken);
            return await SendAsync(cancellationToken);
        }
    }

    /// <summary>Hashes the files while the list of the known blocks arrives.</summary>
    private async Task<DeltaResult?> SendAsync(CancellationToken cancellationToken)
    {
        using var ended = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        var known = new KnownBlockSet();
        var listing = ListAsync(known, ended.Token);
        try
        {
            await await Task.WhenAny(listing, known.FirstAdded);
            var isUseful = !known.IsEmpty || _requests.HasBase || options.WantsPieces || HasPieces;
            return isUseful ? await ImportAsync(known, listing, cancellationToken) : null;
        }
        finally
        {
            // The list is still being read only if the upload has failed already, and the first error counts.
            await ended.CancelAsync();
            await listing.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    private async Task ListAsync(KnownBlockSet known, CancellationToken cancellationToken)
    {
        await _requests.ListAsync(known, cancellationToken);
        if (!_requests.HasBase && (options.Base.IsDefined || options.BaseName.Length > 0)
            && !await options.CheckBaseAsync(cancellationToken))
        {
            var named = options.Base.IsDefined ? $"{options.Base}" : $"named \"{options.BaseName}\"";
            await options.NoteAsync($"you have no pin {named} that can be a base, so all of the content counts as new");
        }

        if (known.IsEmpty && _requests.HasBase)
            await options.NoteAsync("a copy of the base is damaged, so all of the content counts as new");
    }

    private async Task<DeltaResult> ImportAsync(KnownBlockSet known, Task listing, CancellationToken cancellationToken)
    {
        var expectsMatch = _requests.HasBase && !options.IsAddition && options.Parameters.Get("format") != "car";
        var probe = expectsMatch ? new BaseProbe(known, options.Parameters) : null;
        var import = new LocalImport(options, probe);
        await using var sink = new DeltaSink(known, listing, _requests, options);
        var root = await import.RunAsync(sink, cancellationToken);
        _totalBytes = sink.TotalBytes;
        var peers = await sink.FinishAsync(root, cancellationToken);

        // A few blocks, such as an empty directory, match whatever the options are.
        if (probe is not null && !known.IsEmpty && _requests.SentBytes >= _totalBytes - (_totalBytes / 100))
            await ExplainMismatchAsync(probe, cancellationToken);
        var entries = import.Entries.Select(entry =>
            new AddedOutput { Name = entry.Name, Cid = entry.Cid, Bytes = entry.Bytes, Size = entry.Size, Allocations = peers });
        return new(entries, _requests.SentBytes, _totalBytes);
    }

    private async Task ExplainMismatchAsync(BaseProbe probe, CancellationToken cancellationToken)
    {
        const string Advice = "Only what has changed is sent if all versions are added with the same options.";
        if (Cid.TryParse(_requests.Base, out var root, out _) && await probe.FindDifferenceAsync(root, cancellationToken) is { } difference)
            await options.NoteAsync($"nothing matched the base, because that was added with {difference}. {Advice}");
        else if (_totalBytes >= MinBytesForAdvice)
            await options.NoteAsync($"nothing matched the base. Its content is different, or it was cut by another --chunker. {Advice}");
    }

    /// <summary>The peer rejects a delta by an estimate. Returns whether the true size of the content would not fit either.</summary>
    private async Task<bool> ExceedsQuotaAsync(CancellationToken cancellationToken) => _requests.HasSentRoot
        && (await client.CallAsync<Api.GetCallerResponse>(new Api.GetCallerRequest(), cancellationToken)).User is { Limits: not null } user
        && user.UsedBytes + _totalBytes > user.Limits.MaxBytes;

    /// <summary>Removes the pieces, which would take the quota that the ordinary add needs.</summary>
    private async Task GiveUpAsync(string? reason, CancellationToken cancellationToken)
    {
        if (reason is not null)
            await options.NoteAsync($"sending everything, because {reason}");
        try
        {
            if (HasPieces)
                await _requests.DiscardPiecesAsync(cancellationToken);
        }
        catch (ClusterApiException error)
        {
            await options.NoteAsync($"the pieces that were sent stay for seven days, because removing them failed: {error.Message}");
        }
    }
}
