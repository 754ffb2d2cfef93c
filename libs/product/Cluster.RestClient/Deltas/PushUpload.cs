using Cluster.Contracts.Api.V1;
using Ipld;

namespace Cluster.RestClient;

/// <summary>
/// Sends the new blocks of a tree that the caller builds, and makes it a part of a folder. Unlike a <see cref="DeltaUploader"/>, it never
/// gives way to an ordinary add. For one upload only, and not thread-safe.
/// </summary>
public sealed class PushUpload : IBlockSink, IAsyncDisposable
{
    private readonly KnownBlockSet _known = new();
    private readonly DeltaRequests _requests;
    private readonly Lazy<DeltaSink> _sink;

    public PushUpload(ClusterClient client, DeltaOptions options, TimeProvider timeProvider)
    {
        ArgumentNullException.ThrowIfNull(options);
        options = options with { IsPush = true, TrustsBase = true, WantsPieces = true };
        _requests = new(client, options, timeProvider);
        _sink = new(() => new(_known, Task.CompletedTask, _requests, options));
    }

    /// <summary>Whether the base has a good copy and no damaged one.</summary>
    public bool IsBaseSound => _requests.HasBase && !IsBaseDamaged;

    /// <summary>Whether a holder knows that its copy of the base is damaged.</summary>
    public bool IsBaseDamaged => _requests.IsBaseDamaged;

    /// <summary>Whether the cluster keeps pieces with which the same push can continue after a failure.</summary>
    public bool HasPieces => _requests.HasPieces;

    /// <summary>The bytes of the blocks that have been delivered.</summary>
    public long SentBytes => _requests.SentBytes;

    /// <summary>Asks for the state of the base, and for the blocks that need not be sent. It must precede the first block.</summary>
    public Task ListAsync(CancellationToken cancellationToken) => _requests.ListAsync(_known, cancellationToken);

    /// <summary>Notes that the base has a block.</summary>
    public void AddKnown(Cid block) => _known.Add(block);

    /// <summary>Notes that the base has the blocks with these fingerprints.</summary>
    public void AddKnown(ReadOnlySpan<byte> fingerprints) => _known.Add(fingerprints);

    /// <summary>Returns whether the cluster has a block with all that is below it.</summary>
    public bool IsKnown(Cid block) => _known.Contains(block);

    /// <exception cref="ClusterApiException">A piece could not be sent.</exception>
    /// <exception cref="InvalidRequestException">The blocks are too many, or find no temporary space.</exception>
    public async ValueTask WriteAsync(IpldBlock block, CancellationToken cancellationToken)
    {
        try
        {
            await _sink.Value.WriteAsync(block, cancellationToken);
        }
        catch (FullUploadException error)
        {
            throw Explain(error);
        }
    }

    /// <summary>Sends the remaining blocks with that of the root, and returns when the new version has its copies.</summary>
    /// <exception cref="ClusterApiException">The peer has rejected the push, or cannot be reached.</exception>
    public async Task<ChangeFolderResponse> FinishAsync(IpldBlock root, CancellationToken cancellationToken)
    {
        try
        {
            await _sink.Value.AddLastAsync(root, cancellationToken);
        }
        catch (FullUploadException error)
        {
            throw Explain(error);
        }

        await _sink.Value.FinishAsync(root.Cid, cancellationToken);
        return _requests.Change!;
    }

    /// <summary>Removes the pieces of earlier runs, which a push that makes no version does not need.</summary>
    public Task DiscardPiecesAsync(CancellationToken cancellationToken) =>
        HasPieces ? _requests.DiscardPiecesAsync(cancellationToken) : Task.CompletedTask;

    public ValueTask DisposeAsync() => _sink.IsValueCreated ? _sink.Value.DisposeAsync() : ValueTask.CompletedTask;

    private static InvalidRequestException Explain(FullUploadException error) => new($"the push cannot go on, because {error.Message}");
}
