using System.Runtime.CompilerServices;
using System.Security.Cryptography;
using System.Text;
using Cluster.Contracts;
using Cluster.Contracts.Api.V1;
using Cluster.Model;
using Ipld;
using Libp2p;

namespace Cluster.RestClient;

/// <summary>Sends the requests of one delta, and repeats those that break off. It sends one request at a time.</summary>
internal sealed class DeltaRequests(ClusterClient client, DeltaOptions options, TimeProvider timeProvider)
{
    /// <summary>A push runs unattended, often on a slow link, and a break loses all of its last request.</summary>
    private const int MaxUntimedPushBytes = 4 << 20;

    private const int MaxConflicts = 8;

    private readonly string _run = RandomNumberGenerator.GetHexString(32);
    private readonly string _key = CreateKey(options);
    private readonly RequestSizer _sizer = new(options.ContentBytes, options.IsPush ? MaxUntimedPushBytes : double.PositiveInfinity);
    private string _keptBase = string.Empty;
    private bool _hasSentPiece;
    private int _conflicts;

    /// <summary>The CID of the base that the last list has named; empty if there is none. A damaged base is named without blocks.</summary>
    public string Base { get; private set; } = string.Empty;

    public bool HasBase => Base.Length > 0;

    /// <summary>Whether the last list has said that a copy of the base is damaged.</summary>
    public bool IsBaseDamaged { get; private set; }

    /// <summary>The result of a push, once its root has been sent.</summary>
    public ChangeFolderResponse? Change { get; private set; }

    /// <summary>Whether the cluster keeps pieces of this upload, as far as the client knows.</summary>
    public bool HasPieces { get; private set; }

    /// <summary>Whether a list has succeeded, which shows that the address and the credentials are right.</summary>
    public bool HasListed { get; private set; }

    /// <summary>Whether the last request has begun, in which the peer learns the root.</summary>
    public bool HasSentRoot { get; private set; }

    /// <summary>The bytes of the blocks in the spools that have been delivered.</summary>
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
                HasListed = true;
                _keptBase = request.Base;
                return;
            }
            catch (ClusterApiException error) when (error.Cause == ErrorCause.NotPinned && request is not { Base: "", BaseName: "" })
            {
                request.Base = string.Empty;
                request.BaseName = string.Empty;
            }
        }
    }

    /// <summary>Sends leaves as one piece, or as several if one request would be too long.</summary>
    public async Task SendPiecesAsync(CarSpool leaves, Action<long> advance, CancellationToken cancellationToken)
    {
        while (leaves.Remaining > 0)
            await RepeatAsync(() => SendPieceAsync(leaves, advance, cancellationToken), cancellationToken);
        SentBytes += leaves.Bytes;
    }

    /// <summary>Sends the root with the remaining blocks. The leaves that would make that request too long go ahead as pieces.</summary>
    public async Task<IReadOnlyList<PeerId>?> SendRootAsync(
        Cid root, CarSpool leaves, CarSpool nodes, Action<long> advance, CancellationToken cancellationToken)
    {
        IReadOnlyList<PeerId>? peers = null;
        for (var isCommitted = false; !isCommitted;)
            isCommitted = await RepeatAsync(SendNextAsync, cancellationToken);
        SentBytes += leaves.Bytes + nodes.Bytes;
        return peers;

        async Task<bool> SendNextAsync()
        {
            if (!_sizer.Fits(leaves.Remaining))
            {
                await SendPieceAsync(leaves, advance, cancellationToken);
                return false;
            }

            // A CAR file needs a block, even if the cluster has all of the content.
            if (leaves.Remaining + nodes.Remaining == 0)
                await leaves.AddAsync(new(CidPrefix.V1.Sum(Multicodec.Raw, []), default, 0), cancellationToken);
            HasSentRoot = true;
            (peers, _) = await SendAsync(root, [leaves, nodes], isPiece: false, advance, cancellationToken);
            return true;
        }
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
        NamesBaseOnly = options.KnowsBase,
        ListsDamagedBase = options.UsesDamagedBase,
        Owner = options.Parameters.Get("owner"),
    };

    private async IAsyncEnumerable<KnownBlocks> ReadPagesAsync(
        ListKnownBlocksRequest request, KnownBlockSet known, [EnumeratorCancellation] CancellationToken cancellationToken)
    {
        Base = string.Empty;
        IsBaseDamaged = false;
        await foreach (var page in client.CallStreamAsync<KnownBlocks>(request, cancellationToken))
        {
            IsBaseDamaged |= page.Damaged;
            if (page.Base.Length > 0)
                Base = page.Base;
            else
                HasPieces = true;
            known.Add(page.Fingerprints.Span);
            yield return page;
        }
    }

    private async Task<long> SendPieceAsync(CarSpool leaves, Action<long> advance, CancellationToken cancellationToken)
    {
        var (_, length) = await SendAsync(leaves.LastCid, [leaves], isPiece: true, advance, cancellationToken);
        HasPieces = true;
        _hasSentPiece = true;
        return leaves.Delivered += length;
    }

    /// <summary>Makes one attempt, and returns the receivers and the bytes of the sections that it has carried.</summary>
    private async Task<(IReadOnlyList<PeerId>? Peers, long Length)> SendAsync(
        Cid root, CarSpool[] spools, bool isPiece, Action<long> advance, CancellationToken cancellationToken)
    {
        var started = timeProvider.GetTimestamp();
        SpooledCar? car = null;
        long reported = 0;
        UploadPart[] parts = [new("blocks.car", MultipartUpload.FileType, OpenAsync)];
        var upload = new MultipartUpload(parts.ToAsyncEnumerable())
        {
            Progress = Report,
            OnSingleCopy = options.OnSingleCopy,
            OnExistingPin = options.OnExistingPin,
        };
        try
        {
            IReadOnlyList<PeerId>? peers = null;
            if (options.IsPush && !isPiece)
                Change = await client.PushAsync(CreateQuery("push").Set("conflicts", $"{_conflicts}"), upload, cancellationToken);
            else
                peers = await client.AddPartAsync(CreateQuery(isPiece ? "piece" : "delta"), upload, cancellationToken);
            var length = car?.SectionBytes ?? 0;
            _sizer.Succeed(length, timeProvider.GetElapsedTime(started));
            return (peers, length);
        }
        catch (ClusterApiException error)
        {
            if (DeltaFailure.MayBeCut(error))
                _sizer.Fail(car?.SectionBytes ?? 0);
            Report(0);
            throw;
        }

        async Task<Stream> OpenAsync(CancellationToken token) =>
            car = await SpooledCar.OpenAsync(root, spools, isPiece ? IsFull : null, token);

        bool IsFull(long bytes) => _sizer.IsFull(bytes, timeProvider.GetElapsedTime(started));

        void Report(long sent) => advance(sent - Interlocked.Exchange(ref reported, sent));
    }

    private GoQuery CreateQuery(string format)
    {
        var query = GoQuery.Parse(options.Parameters.ToString()).Set("format", format).Set("upload", _key)
            .Set("run", _run).Set("trust-base", options.TrustsBase ? "true" : "false");

        // A base without a usable copy still has its placement rule. The peer rejects one that the caller does not keep.
        query.Set("base", HasBase ? Base : _keptBase);

        // As a name, a CID that is not pinned still tells the peer that the upload was meant to inherit a rule.
        if (options.Base.IsDefined && query.Get("base").Length == 0)
            query.Set("base-name", options.Base.ToString());
        return query;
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
            catch (ClusterApiException error) when (error.Cause == ErrorCause.VersionConflict && _conflicts < MaxConflicts)
            {
                // Another change of the folder has come first. The peer rejects the repetition if that has touched the pushed path.
                _conflicts++;
            }
            catch (ClusterApiException error)
                when (options.WantsPieces && HasListed && DeltaFailure.MayPass(error, hadPeers: _hasSentPiece || outage is not null))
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
