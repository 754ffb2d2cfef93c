using System.Runtime.CompilerServices;
using System.Security.Cryptography;
using System.Text;
using Cluster.Contracts;
using Cluster.Contracts.Api.V1;
using Cluster.Model;
using Libp2p;

namespace Cluster.RestClient;

/// <summary>Sends the requests of one delta, and repeats those that break off. It sends one request at a time.</summary>
internal sealed class DeltaRequests(ClusterClient client, DeltaOptions options, TimeProvider timeProvider)
{
    private readonly string _run = RandomNumberGenerator.GetHexString(32);
    private readonly string _key = CreateKey(options);
    private string _keptBase = string.Empty;

    /// <summary>The CID of the base that the last list has named; empty if there is none. A damaged base is named without blocks.</summary>
    public string Base { get; private set; } = string.Empty;

    public bool HasBase => Base.Length > 0;

    /// <summary>Whether the cluster keeps pieces of this upload, as far as the client knows.</summary>
    public bool HasPieces { get; private set; }

    /// <summary>Whether a list has succeeded, which shows that the address and the credentials are right.</summary>
    public bool HasListed { get; private set; }

    /// <summary>Whether the last request has begun, in which the peer learns the root.</summary>
    public bool HasSentRoot { get; private set; }

    /// <summary>The bytes of the blocks in the requests that have succeeded.</summary>
    public long SentBytes { get; private set; }

    /// <summary>Collects the blocks that need not be sent. This also has their holders begin to hash them.</summary>
    public async Task ListAsync(KnownBlockSet known, CancellationToken cancellationToken)
    {
        var request = CreateListRequest();
        while (true)
        {
            try
            {
                await RepeatAsync(
                    () => ReadPagesAsync(request, known, cancellationToken).CountAsync(cancellationToken).AsTask(), cancellationToken);
                (HasListed, _keptBase) = (true, request.Base);
                return;
            }
            catch (ClusterApiException error) when (error.Cause == ErrorCause.NotPinned && request is not { Base: "", BaseName: "" })
            {
                (request.Base, request.BaseName) = (string.Empty, string.Empty);
            }
        }
    }

    public async Task SendPieceAsync(MultipartUpload upload, long bytes, CancellationToken cancellationToken)
    {
        await SendAsync("piece", upload, bytes, cancellationToken);
        HasPieces = true;
    }

    public Task<IReadOnlyList<PeerId>?> SendRootAsync(MultipartUpload upload, long bytes, CancellationToken cancellationToken)
    {
        HasSentRoot = true;
        return SendAsync("delta", upload, bytes, cancellationToken);
    }

    public async Task DiscardPiecesAsync(CancellationToken cancellationToken)
    {
        await client.CallAsync<DiscardPiecesResponse>(new DiscardPiecesRequest { Upload = _key }, cancellationToken);
        HasPieces = false;
    }

    private static string CreateKey(DeltaOptions options)
    {
        var text = string.Join('\0', LocalImport.LeafParameters.Select(options.Parameters.Get).Prepend(options.Source));
        return Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes(text)));
    }

    private ListKnownBlocksRequest CreateListRequest() => new()
    {
        Base = options.Base.IsDefined ? options.Base.ToString() : string.Empty,
        BaseName = options.BaseName,
        Upload = _key,
        Run = _run,
        TrustBase = options.TrustsBase,
    };

    private async IAsyncEnumerable<KnownBlocks> ReadPagesAsync(
        ListKnownBlocksRequest request, KnownBlockSet known, [EnumeratorCancellation] CancellationToken cancellationToken)
    {
        Base = string.Empty;
        await foreach (var page in client.CallStreamAsync<KnownBlocks>(request, cancellationToken))
        {
            if (page.Base.Length > 0)
                Base = page.Base;
            else
                HasPieces = true;
            known.Add(page.Fingerprints.Span);
            yield return page;
        }
    }

    private async Task<IReadOnlyList<PeerId>?> SendAsync(
        string format, MultipartUpload upload, long bytes, CancellationToken cancellationToken)
    {
        var query = GoQuery.Parse(options.Parameters.ToString()).Set("format", format).Set("upload", _key)
            .Set("run", _run).Set("trust-base", options.TrustsBase ? "true" : "false");

        // A base without a usable copy still has its placement rule. The peer rejects one that the caller does not keep.
        query.Set("base", HasBase ? Base : _keptBase);

        // As a name, a CID that is not pinned still tells the peer that the upload was meant to inherit a rule.
        if (options.Base.IsDefined && query.Get("base").Length == 0)
            query.Set("base-name", options.Base.ToString());
        var peers = await RepeatAsync(() => client.AddPartAsync(query, upload, cancellationToken), cancellationToken);
        SentBytes += bytes;
        return peers;
    }

    private async Task<T> RepeatAsync<T>(Func<Task<T>> send, CancellationToken cancellationToken)
    {
        Outage? outage = null;
        for (var repetitions = 0; ; repetitions++)
        {
            try
            {
                return await send();
            }
            catch (ClusterApiException error)
                when (options.WantsPieces && HasListed && DeltaFailure.MayPass(error, hadPeers: SentBytes > 0 || outage is not null))
            {
                await PauseAsync(error, (outage ??= new(timeProvider)).GetPause(error));
            }
            catch (ClusterApiException error)
                when (MayRepeat(error) && DeltaFailure.GetDelay(error, repetitions - (outage?.Pauses ?? 0)) is { } delay)
            {
                await PauseAsync(error, delay);
            }
        }

        async Task PauseAsync(ClusterApiException error, TimeSpan delay)
        {
            var reason = error.Error.Code == 0 ? "the connection to the peer broke"
                : error.Cause == ErrorCause.NotEnoughPeers ? "too few peers are online and have free capacity"
                : $"a request failed with {error.Error.Code}";
            await options.NoteAsync($"{reason}; trying again in {delay.TotalSeconds} seconds");
            await Task.Delay(delay, timeProvider, cancellationToken);
        }
    }

    /// <summary>A wrong address is reported at once.</summary>
    private bool MayRepeat(ClusterApiException error) => HasListed || error.Failure == RequestFailure.None;
}
