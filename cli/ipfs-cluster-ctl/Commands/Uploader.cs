using System.Globalization;
using System.Runtime.CompilerServices;
using Cluster.CommandLine;
using Cluster.Contracts;
using Cluster.Model;
using Cluster.RestClient;
using Ipld;
using ExistingPin = Cluster.Contracts.Api.V1.ExistingPin;

namespace Cluster.Ctl.Commands;

/// <summary>Sends the content of a command: only its new blocks where that helps, and otherwise all.</summary>
internal sealed class Uploader(Invocation invocation, CtlContext context, UploadSources sources, GoQuery parameters, AddProgress? progress)
{
    private const int UsualChunkBytes = 256 << 10;
    private const int MinBytesForPieces = 256 << 20;

    private readonly List<ExistingPin> _existing = [];
    private long _sentBytes;
    private DeltaResult? _delta;
    private bool _hasSingleCopy;

    public static Option Full { get; } = Option.Boolean("Send everything in one request, even what the cluster has", "full");

    /// <inheritdoc cref="DeltaOptions.Base"/>
    public Cid Base { get; init; }

    /// <inheritdoc cref="DeltaOptions.BaseName"/>
    public string BaseName { get; init; } = string.Empty;

    /// <summary>Watches a base that the user has named; null without one.</summary>
    public BaseWatch? Watch { get; init; }

    /// <inheritdoc cref="DeltaOptions.TrustsBase"/>
    public bool TrustsBase { get; init; }

    /// <inheritdoc cref="DeltaOptions.IsAddition"/>
    public bool IsAddition { get; init; }

    /// <summary>Whether the user has asked for pieces.</summary>
    public bool Resumes { get; init; }

    /// <inheritdoc cref="DeltaOptions.ListsEntries"/>
    public bool ListsEntries { get; init; }

    /// <summary>The pins that the caller had of the roots before the upload.</summary>
    public IReadOnlyList<ExistingPin> Existing => _existing;

    private bool IsDeltaWanted => Base.IsDefined || BaseName.Length > 0 || Resumes;

    /// <summary>Uploads the content, and returns its files and directories with the root at the end.</summary>
    public async IAsyncEnumerable<AddedOutput> SendAsync([EnumeratorCancellation] CancellationToken cancellationToken)
    {
        await CheckBaseAsync(cancellationToken);
        await using var waits = progress is null ? null : new UploadWaitReporter(context, parameters, progress);
        _delta = await TrySendDeltaAsync(cancellationToken);
        var whole = new MultipartUpload(sources.PartsAsync(cancellationToken))
        {
            Progress = Report,
            OnSingleCopy = NoteSingleCopy,
            OnExistingPin = _existing.Add,
        };
        var entries = _delta?.Entries.ToAsyncEnumerable() ?? context.Client.AddAsync(parameters, whole, cancellationToken);
        await foreach (var added in entries.WithCancellation(cancellationToken))
            yield return added;
    }

    /// <summary>Says how much was sent, if the upload had a base or has continued an earlier one, and warns of a single copy.</summary>
    public async Task ReportAsync()
    {
        var (sent, total) = _delta is null ? (_sentBytes, _sentBytes) : (_delta.SentBytes, _delta.TotalBytes);
        if (!context.Json && (IsDeltaWanted || sent < total))
            await invocation.Error.WriteAsync($"sent {SizeText.Format(sent)} of {SizeText.Format(total)}\n");
        if (_hasSingleCopy)
            await invocation.NoteAsync(SecondCopies.Warning);
    }

    private void NoteSingleCopy() => _hasSingleCopy = true;

    private void Report(long bytes)
    {
        _sentBytes = bytes;
        progress?.Report(bytes);
    }

    private async Task<DeltaResult?> TrySendDeltaAsync(CancellationToken cancellationToken)
    {
        // A CAR file may be one part of a DAG, which would show only after all its pieces have been sent.
        var mayNeedPieces = !context.IsPeerLocal && parameters.Get("format") != "car";
        if (invocation.Boolean("full") || !(IsDeltaWanted || mayNeedPieces))
            return null;
        if (FindObstacle() is { } obstacle)
        {
            if (IsDeltaWanted && !IsAddition)
                await NoteAsync($"sending everything, because {obstacle}");
            return null;
        }

        var isLarge = mayNeedPieces && sources.TotalBytes() >= MinBytesForPieces;
        if (!IsDeltaWanted && !isLarge)
            return null;

        // Finding this out during the upload would waste the pieces.
        if (EstimateBlocks() <= DeltaFormat.MaxBlocks)
            return await SendDeltaAsync(wantsPieces: Resumes || isLarge, cancellationToken);
        await NoteAsync("sending everything in one request, which cannot be continued, because the content has about twenty million blocks "
            + "or more. Add its parts one by one, or use larger blocks with --chunker size-1048576");
        return null;
    }

    /// <summary>Returns the reason why the content can only be sent whole; null if there is none.</summary>
    private string? FindObstacle()
    {
        if (Array.Find(["shard", "local", "no-pin"], name => parameters.Get(name) == "true") is { } option)
            return $"--{option} works only with a whole upload";
        if (sources.LocalPaths is null)
            return "standard input, pipes and URLs cannot be read twice";
        return parameters.Get("format") is "" or "unixfs" or PartAttributes.Format or "car" ? null : "only the peer may know this --format";
    }

    private long EstimateBlocks()
    {
        var chunkBytes = parameters.Get("chunker").Split('-') is ["size", var text]
            && int.TryParse(text, CultureInfo.InvariantCulture, out var size) && size > 0 ? size : UsualChunkBytes;
        return sources.EstimateBlocks(chunkBytes);
    }

    private async Task<DeltaResult?> SendDeltaAsync(bool wantsPieces, CancellationToken cancellationToken)
    {
        var options = new DeltaOptions
        {
            Parameters = parameters,
            ReadParts = sources.PartsAsync,
            Source = string.Join('\0', sources.LocalPaths!.Prepend(Environment.MachineName)),
            Base = Base,
            BaseName = BaseName,
            CheckBaseAsync = CheckBaseAsync,
            ContentBytes = sources.TotalBytes(),
            TrustsBase = TrustsBase,
            IsAddition = IsAddition,
            WantsPieces = wantsPieces,
            KeepsPiecesAtQuota = Resumes,
            ListsEntries = ListsEntries,
            Progress = progress is null ? null : progress.Report,
            NoteAsync = NoteAsync,
            OnSingleCopy = NoteSingleCopy,
            OnExistingPin = _existing.Add,
        };
        var uploader = new DeltaUploader(context.Client, options, context.Clock);
        try
        {
            var result = await uploader.UploadAsync(cancellationToken);
            if (uploader.DoubtedBase is { } doubted)
                parameters.Set("base", doubted);
            if (result is null && Watch is { HadRule: true })
                await CheckBaseAsync(cancellationToken);
            return result;
        }
        catch (Exception error) when (error is ClusterApiException or CommandException or OperationCanceledException)
        {
            if (uploader.HasPieces)
                await NoteAsync(AdviseOnPieces(error));
            throw;
        }
    }

    private async Task<bool> CheckBaseAsync(CancellationToken cancellationToken)
    {
        if (Watch is null)
            return false;
        progress?.Clear();
        await Watch.CheckAsync(cancellationToken);
        return Watch.IsMissing;
    }

    private string AdviseOnPieces(Exception error)
    {
        var condition = error.GetCause() == ErrorCause.QuotaExceeded
            ? $"When your quota has free space for all {SizeText.Format(sources.TotalBytes())}, run"
            : Watch is { HadRule: true } ? "While the base is pinned, run" : "Run";
        return $"the upload is unfinished, and the cluster keeps what was sent for seven days. {condition} the same command again to "
            + "continue. \"add --discard\" removes all your unfinished uploads.";
    }

    /// <summary>A script may read both outputs as one JSON document.</summary>
    private async Task NoteAsync(string text)
    {
        progress?.Clear();
        if (!context.Json)
            await invocation.NoteAsync(text);
    }
}
