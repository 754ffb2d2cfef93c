using System.Text.Json;
using System.Text.Json.Nodes;
using Cluster.Hosting;
using Cluster.Hosting.Stores;
using Cluster.Hosting.Workers;
using Ipld;
using KuboRpc;

namespace Cluster.Connector.Space;

/// <summary>
/// Adds to Kubo's figures what Kubo does not report: the room on its disk, and how much of some content it has already. Thread-safe.
/// </summary>
internal sealed class MeasuredRepository(KuboClient kubo, TimeProvider timeProvider, Random random, ILogger logger) : IKuboRepository
{
    private static readonly TimeSpan LayoutTtl = TimeSpan.FromMinutes(1);
    private static readonly TimeSpan SamplingTimeout = TimeSpan.FromSeconds(30);

    private readonly RoomCorrector _corrector = new(timeProvider);
    private volatile Layout? _layout;
    private volatile bool _hasWrapped;

    /// <summary>The directories in which the repository may be. One counts only if it is in use and has the IPFS daemon's ID.</summary>
    public IReadOnlyList<string> Folders { get; init; } = [];

    /// <summary>Whether the peer makes room by itself, and so must know the kind of datastore even if it cannot see the disk.</summary>
    public bool CollectsGarbage { get; init; }

    /// <summary>Set on a volunteer, whose budget is what the disk loses.</summary>
    public Volunteering.RepositoryFootprint? Footprint { get; init; }

    /// <summary>Set beside the peer's own Kubo, which does not know of the files that the peer has written or deleted.</summary>
    public BlockUsage? Usage { get; init; }

    public static string[] GetUsualFolders(ServiceContext context) =>
    [
        Path.GetFullPath(context.Configuration.Kubo.Folder, Path.GetFullPath(context.Folder)),
        context.Options.Variable("IPFS_PATH") ?? Path.Join(context.Options.Variable("HOME"), ".ipfs"),
    ];

    public async Task<RepoStat> RepoStatAsync(CancellationToken cancellationToken = default)
    {
        var stat = await kubo.RepoStatAsync(cancellationToken);
        if (Usage is not null)
            stat = stat with { RepoSize = RoomCorrector.Correct(stat.RepoSize, Usage.IncomingBytes + ReadCorrection(Usage)) };
        if (Footprint is not null)
            stat = stat with { RepoSize = Footprint.GetDiskSize(stat.RepoSize) };
        if (_layout is not { } layout || timeProvider.GetElapsedTime(layout.ReadAt) >= LayoutTtl)
            _layout = layout = await ReadLayoutAsync(cancellationToken);
        if (RoomCorrector.HasWrapped(stat.RepoSize))
        {
            if (!_hasWrapped)
                SpaceLog.CountWrapped(logger);
            (_hasWrapped, stat) = (true, stat with { RepoSize = 0 });
        }

        DiskSpace? disk = layout.BlocksFolder is { } folder && DiskSpace.Read(folder) is { } measured
            ? _corrector.AddLateSpace(measured, stat.RepoSize)
            : null;
        return stat with
        {
            DiskRoom = disk?.GetRoom(hasFilePerBlock: !layout.NeedsCompaction),
            NeedsCompaction = layout.NeedsCompaction,
            SeemsReadOnly = disk is { IsReadOnly: true },
        };
    }

    public Task TestWriteAsync(CancellationToken cancellationToken)
    {
        // Kubo skips the write of a block that it has.
        var data = Guid.NewGuid().ToByteArray();
        var cid = Cid.CreateV1(Multicodec.Raw, MultihashSum.Compute(MultihashCode.Sha2_256, data));
        return kubo.PutBlockAsync(new(cid, data), cancellationToken);
    }

    public async Task<ulong> EstimateMissingAsync(Cid cid, ulong maxFetchedBytes, CancellationToken cancellationToken)
    {
        var size = await kubo.GetStatedSizeAsync(cid, missingOnly: false, cancellationToken);
        var sampler = new MissingShareSampler(IsMissingAsync, kubo.GetBlockAsync, maxFetchedBytes);
        using var deadline = new Deadline(SamplingTimeout, timeProvider, cancellationToken);
        try
        {
            await sampler.SampleAsync(cid, random, deadline.Token);
        }
        catch (Exception error) when (error is IpldDecodeException or InvalidDataException or KuboResponseException || deadline.HasExpired)
        {
            // The samples so far still count.
            SpaceLog.SizeUnknown(logger, cid, error.Message);
        }

        return ulong.CreateSaturating(size * sampler.MinMissingShare);
    }

    public Task<ulong> GetStatedSizeAsync(Cid cid, bool missingOnly, CancellationToken cancellationToken = default) =>
        kubo.GetStatedSizeAsync(cid, missingOnly, cancellationToken);

    public Task<bool> IsPinnedAsync(Cid cid, CancellationToken cancellationToken = default) => kubo.IsPinnedAsync(cid, cancellationToken);

    public Task<KuboPinOutcome> PinAsync(
        KuboPinRequest request, IProgress<KuboPinProgress>? progress = null, CancellationToken cancellationToken = default) =>
        kubo.PinAsync(request, progress, cancellationToken);

    public ulong? TakeImportedPin(Cid cid) => kubo.TakeImportedPin(cid);

    private long ReadCorrection(BlockUsage usage)
    {
        try
        {
            return usage.ReadCorrection();
        }
        catch (Exception error) when (error is IOException or UnauthorizedAccessException)
        {
            SpaceLog.RoomUnknown(logger, error.Message);
            return 0;
        }
    }

    private async Task<bool> IsMissingAsync(Cid cid, CancellationToken cancellationToken) =>
        (await kubo.FindMissingBlocksAsync([cid], cancellationToken)).Count > 0;

    private async Task<Layout> ReadLayoutAsync(CancellationToken cancellationToken)
    {
        var layout = new Layout(timeProvider.GetTimestamp());

        // Kubo keeps this file while it runs, so an old copy of the repository usually lacks it.
        var used = Folders.Where(static folder => File.Exists(Path.Combine(folder, "api"))).ToList();
        if (used.Count == 0 && !CollectsGarbage)
            return layout;
        try
        {
            var spec = new DatastoreSpec(JsonNode.Parse(await kubo.ConfigKeyAsync("Datastore/Spec", cancellationToken)));
            layout = layout with { NeedsCompaction = spec.NeedsCompaction };
            var quotedId = await kubo.ConfigKeyAsync("Identity/PeerID", cancellationToken);
            if (spec.BlocksPath is { } blocks && used.Find(folder => ReadQuotedId(folder) == quotedId) is { } root)
                layout = layout with { BlocksFolder = Path.Combine(root, blocks) };
        }
        catch (Exception error)
            when (error is KuboException { IsDaemonAway: false } or IOException or UnauthorizedAccessException or JsonException)
        {
            SpaceLog.RoomUnknown(logger, error.Message);
        }

        return layout;

        static string? ReadQuotedId(string folder)
        {
            var configuration = JsonNode.Parse(File.ReadAllText(Path.Combine(folder, "config"))) as JsonObject;
            return (configuration?["Identity"] as JsonObject)?["PeerID"]?.ToJsonString();
        }
    }

    private sealed record Layout(long ReadAt, string? BlocksFolder = null, bool NeedsCompaction = false);
}
