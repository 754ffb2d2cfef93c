using System.Threading.Channels;
using Cluster.Connector.Uploads;
using Cluster.Contracts;
using Cluster.Contracts.V1;
using Cluster.IpfsUploads;
using Cluster.Testing.LocalIpfs;
using Google.Protobuf;
using Grpc.Core;
using Ipld;
using KuboRpc;
using Microsoft.Extensions.Logging.Abstractions;

namespace Cluster.Connector.Tests;

/// <summary>The pins of uploads beside Kubo, without a tracker: as behind a queue that never ends.</summary>
public class UploadPinTests(IpfsDaemonFixture ipfs) : IClassFixture<IpfsDaemonFixture>, IAsyncLifetime
{
    private static readonly HttpClient Http = new();

    private readonly string _folder = Directory.CreateTempSubdirectory("uploads-").FullName;
    private readonly FakeTimeProvider _timeProvider = new();
    private readonly FakePinset _pinset = new();
    private readonly KuboOptions _options = new() { Address = KuboEndpoint.Parse(ipfs.Daemon.ApiMultiaddress) };

    // A root and its two leaves.
    private readonly KuboBlock[] _blocks = CreateDag();
    private KuboClient _kubo = null!;
    private PinKeeper _pins = null!;
    private ConnectorFixture _connector = null!;

    private ByteString Sender { get; set; } = Libp2p.PeerId.Parse(ipfs.Daemon.Id).ToByteString();

    private Cid Root => _blocks[0].Cid;

    public async ValueTask InitializeAsync()
    {
        _kubo = new KuboClient(_options);
        await StartAsync();
    }

    public async ValueTask DisposeAsync()
    {
        await _connector.DisposeAsync();
        await _kubo.DisposeAsync();
        Directory.Delete(_folder, recursive: true);
    }

    [KuboTheory]
    [InlineData(UploadPinning.Roots)]
    [InlineData(UploadPinning.Blocks)]
    [InlineData(null)]
    public async Task An_upload_without_a_record_is_kept_for_an_hour_across_restarts(UploadPinning? pinning)
    {
        await UploadAsync(pinning);
        Assert.Equal(3, await CountBlocksAsync());
        await RestartAsync();
        await PassAsync(minutes: 59);
        Assert.Equal(3, await CountBlocksAsync());
        await PassAsync(minutes: 1);
        Assert.Equal(0, await CountBlocksAsync());
        Assert.Empty(UploadJournalTests.ReadStored(_folder));
    }

    [KuboTheory]
    [InlineData(UploadPinning.Roots, 1)]
    [InlineData(UploadPinning.Blocks, 0)]
    public async Task A_pinned_root_that_the_tracker_has_not_taken_over_is_expedited(UploadPinning pinning, int expedited)
    {
        await UploadAsync(pinning, pinning == UploadPinning.Roots ? _blocks : _blocks[..2]);
        Commit();
        await _pins.Sweeper.SweepAsync(default);
        Assert.Equal(Enumerable.Repeat(Root, expedited), _pinset.Expedited);
    }

    [KuboFact]
    public async Task The_status_of_a_root_tells_of_its_parts_until_it_is_unpinned()
    {
        var request = new PinStatusRequest { Cid = Root.ToByteString(), MaxDepth = -1 };
        await UploadAsync(UploadPinning.Blocks, _blocks[..2]);
        await RestartAsync();
        Assert.True(await _connector.Client.PinStatusAsync(request) is { HasUpload: true, Pin: not DaemonPin.Recursive });
        Assert.True(await TryDeleteAsync(await BeginCheckAsync()));
        Assert.False((await _connector.Client.PinStatusAsync(request)).HasUpload);
    }

    [KuboTheory]
    [InlineData(true, true)]
    [InlineData(true, false)]
    [InlineData(false, true)]
    [InlineData(false, false)]
    public async Task No_copy_goes_before_its_sender_has_reported_the_end_of_the_upload(bool wasPinned, bool restarts)
    {
        if (wasPinned)
        {
            await UploadAsync(UploadPinning.Roots);
            await TrackAsync();
        }

        var upload = await UploadAsync(UploadPinning.Roots);
        if (restarts)
            await RestartAsync();
        foreach (var report in new ByteString[]?[] { null, [upload.UploadId] })
        {
            _pinset.OpenUploads = report;
            await PassAsync(minutes: 10_000);
            Assert.Equal(Sender, Assert.Single((await BeginCheckAsync()).Unsettled).Sender);
            Assert.Equal(report is null ? 1 : 0, (await _connector.Client.BeginCheckAsync(new())).Unsettled.Count);
            Assert.False(await TryDeleteAsync(await BeginCheckAsync()));
            Assert.Equal(3, await CountBlocksAsync());
        }

        _pinset.OpenUploads = [];
        Assert.True(await TryDeleteAsync(await BeginCheckAsync()));
        Assert.Equal(0, await CountBlocksAsync());
    }

    [KuboTheory]
    [InlineData("upload")]
    [InlineData("time")]
    [InlineData("restart")]
    public async Task A_check_is_void_after(string cause)
    {
        await UploadAsync(UploadPinning.Roots);
        await TrackAsync();
        var check = await BeginCheckAsync();
        await (cause == "upload" ? UploadAsync(UploadPinning.Roots) : cause == "time" ? PassAsync(minutes: 1) : RestartAsync());
        Assert.Empty((await BeginCheckAsync()).Unsettled);
        Assert.False(await TryDeleteAsync(check));
        Assert.Equal(3, await CountBlocksAsync());
    }

    [KuboFact]
    public async Task The_upload_of_an_older_peer_is_settled_by_a_record_that_allocates_it_here()
    {
        Sender = ByteString.Empty;
        await UploadAsync(UploadPinning.Roots);
        Commit(isLocal: false);
        Assert.Single((await BeginCheckAsync()).Unsettled);
        Commit();
        Assert.Empty((await BeginCheckAsync()).Unsettled);
    }

    [KuboFact]
    public async Task A_jump_of_the_clock_does_not_shorten_the_hour_of_an_upload()
    {
        await UploadAsync(UploadPinning.Blocks);
        _timeProvider.Advance(TimeSpan.FromDays(8));
        await RestartAsync();
        await PassAsync(minutes: 59);
        Assert.Equal(3, await CountBlocksAsync());
        await PassAsync(minutes: 1);
        Assert.Equal(0, await CountBlocksAsync());
    }

    [KuboFact]
    public async Task Nothing_expires_before_the_pinset_could_be_received_and_read()
    {
        await UploadAsync(UploadPinning.Blocks);
        _timeProvider.Advance(TimeSpan.FromDays(1));
        await RestartAsync();
        await PassAsync(minutes: 9);
        _pinset.IsDown = true;
        await PassAsync(minutes: 90);
        Assert.Equal(3, await CountBlocksAsync());
    }

    [KuboTheory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task A_pin_with_a_record_is_left_to_the_tracker(bool isLocal)
    {
        await UploadAsync(UploadPinning.Roots);
        Commit(isLocal);
        _pinset.AllowsDeletion = false;
        await PassAsync(minutes: 90);
        Assert.True(await _kubo.IsPinnedAsync(Root));
        Assert.Equal(!isLocal, UploadJournalTests.ReadStored(_folder).Any(entry => entry.Pin == Root));
    }

    [KuboFact]
    public async Task An_aborted_upload_leaves_no_pin_but_spares_another_of_the_same_content()
    {
        var first = await UploadAsync(UploadPinning.Roots);
        var second = await UploadAsync(UploadPinning.Roots);
        await _connector.Client.AbortUploadAsync(first);
        Assert.Equal(3, await CountBlocksAsync());
        await _connector.Client.AbortUploadAsync(second);
        await PassAsync(minutes: 0);
        Assert.Equal(0, await CountBlocksAsync());
    }

    [KuboTheory]
    [InlineData(false, "")]
    [InlineData(false, "by hand")]
    [InlineData(true, "by hand")]
    public async Task An_earlier_pin_and_its_name_outlive_failed_and_successful_adds(bool direct, string name)
    {
        await UploadAsync(UploadPinning.Unspecified);
        await _kubo.PinAsync(new KuboPinRequest { Cid = Root, MaxDepth = direct ? 0 : -1, Name = name });
        await _connector.Client.AbortUploadAsync(await UploadAsync(UploadPinning.Roots));
        await PassAsync(minutes: 90);
        Assert.Equal(name, await _kubo.GetPinNameAsync(Root, direct));
        Assert.Equal(direct ? 1 : 3, await CountBlocksAsync());

        await UploadAsync(UploadPinning.Roots);
        Assert.Equal(3, await CountBlocksAsync());
        Commit();
        await TrackAsync();
        Assert.Equal(name, await _kubo.GetPinNameAsync(Root, direct: false));
    }

    [KuboTheory]
    [InlineData(0, "&name=mine")]
    [InlineData(1, "")]
    public async Task A_pin_made_by_hand_after_an_upload_does_not_expire_with_it(int minutes, string query)
    {
        await UploadAsync(UploadPinning.Roots);
        await PassAsync(minutes);
        (await Http.PostAsync(new Uri(ipfs.Daemon.ApiUri, $"pin/add?arg={Root}{query}"), null)).EnsureSuccessStatusCode();
        await PassAsync(minutes: 90);
        Assert.Equal(3, await CountBlocksAsync());
        Assert.Empty(UploadJournalTests.ReadStored(_folder));
    }

    [KuboTheory]
    [InlineData(UploadPinning.Blocks)]
    [InlineData(null)]
    public async Task Parts_are_kept_and_a_waiting_pin_notices_the_last(UploadPinning? pinning)
    {
        await UploadAsync(pinning, _blocks[..2]);
        Commit();
        await PassAsync(minutes: 90);
        Assert.Equal(2, await CountBlocksAsync());

        using var waiting = _connector.Client.Pin(new ConnectorPinRequest { Cid = Root.ToByteString(), MaxDepth = -1 });
        Assert.True(await waiting.ResponseStream.MoveNext());
        Commit();
        await UploadAsync(pinning, [_blocks[0], _blocks[2]]);
        Assert.True((await waiting.ResponseStream.ReadAllAsync().LastAsync()).Done);
        Assert.Equal(3, await CountBlocksAsync());
        await _kubo.UnpinAsync(Root);
        Assert.Equal(0, await CountBlocksAsync());
    }

    [KuboFact]
    public async Task A_pin_that_waits_for_another_part_does_not_hold_up_a_collection()
    {
        await UploadAsync(UploadPinning.Blocks, _blocks[..2]);
        using var waiting = _connector.Client.Pin(new ConnectorPinRequest { Cid = Root.ToByteString(), MaxDepth = -1 });
        Assert.True(await waiting.ResponseStream.MoveNext());
        using var collection = _connector.Client.RepoGc(new Empty(), deadline: DateTime.UtcNow.AddMinutes(1));
        await collection.ResponseStream.ReadAllAsync().ToListAsync();
        await UploadAsync(UploadPinning.Blocks, _blocks[2..]);
        Assert.True((await waiting.ResponseStream.ReadAllAsync().LastAsync()).Done);
        Assert.Equal(3, await CountBlocksAsync());
    }

    [KuboFact]
    public async Task Blocks_that_arrive_after_the_preparation_are_spared_too_beside_a_CID_that_Kubo_rejects()
    {
        var garbage = AnchorBuilder.CreateNode([]);
        var late = _blocks.First(block => block.Cid != Root);
        await _kubo.PutBlocksAsync(_blocks.Where(block => block.Cid != late.Cid).Append(garbage).ToAsyncEnumerable()).CountAsync();
        Commit();
        _pinset.Records[Cid.Parse("baga6ea4seaqbl57jueukxbfj4uo4w3vajwkofia2yz3gwzxmdavoqxrhtfhgeta")] = _pinset.Records[Root];

        using var collection = await _pins.PrepareCollectionAsync(isOrdered: false, default);
        await _kubo.PutBlockAsync(late);
        await collection.RunAsync(default).CountAsync();

        Assert.Equal([garbage.Cid], await _kubo.FindMissingBlocksAsync(_blocks.Append(garbage).Select(static block => block.Cid), default));
    }

    [KuboTheory]
    [InlineData(3, 0, 3)]
    [InlineData(2, 1, 3)]
    [InlineData(1, 2, 3)]
    [InlineData(0, 3, 3)]
    [InlineData(2, 0, 0)]
    [InlineData(1, 1, 0)]
    public async Task A_rejected_fetch_is_spared_if_it_is_whole_when_the_collection_runs(int early, int late, int spared)
    {
        foreach (var block in _blocks[..early])
            await _kubo.PutBlockAsync(block);
        Commit();
        _pinset.HasRejectedFetches = true;

        using var collection = await _pins.PrepareCollectionAsync(isOrdered: false, default);
        foreach (var block in _blocks[early..(early + late)])
            await _kubo.PutBlockAsync(block);
        await collection.RunAsync(default).CountAsync();

        Assert.Equal(spared, (await _kubo.FindStoredAsync([.. _blocks.Select(static block => block.Cid)])).Length);
    }

    [KuboTheory]
    [InlineData(2, 0)]
    [InlineData(3, 0)]
    [InlineData(3, 700)]
    public async Task A_collection_spares_wanted_blocks_without_a_pin(int stored, int otherRoots)
    {
        KuboBlock[] others = [.. Enumerable.Range(0, otherRoots).Select(static _ => AnchorBuilder.CreateNode([]))];
        var wanted = _blocks[..stored].Concat(others).ToList();
        var garbage = AnchorBuilder.CreateNode([]);
        await _kubo.PutBlocksAsync(wanted.Append(garbage).ToAsyncEnumerable()).CountAsync();
        Commit();
        Array.ForEach(others, other => _pinset.Records[other.Cid] = _pinset.Records[Root]);

        _pinset.IsDown = true;
        Assert.Contains("nothing was collected", (await Assert.ThrowsAsync<RpcException>(CollectAsync)).Message);
        Assert.NotNull(await _kubo.ReadLocalBlockAsync(garbage.Cid));
        _pinset.IsDown = false;
        await Task.WhenAll(CollectAsync(), CollectAsync());

        Assert.Null(await _kubo.ReadLocalBlockAsync(garbage.Cid));
        foreach (var chunk in wanted.Select(static block => block.Cid).Chunk(100))
            Assert.Empty(await _kubo.FindMissingBlocksAsync(chunk, default));
        Assert.Equal(0, await CountBlocksAsync());

        async Task CollectAsync()
        {
            using var collection = _connector.Client.RepoGc(new Empty());
            await collection.ResponseStream.ReadAllAsync().ToListAsync();
        }
    }

    [KuboFact]
    public async Task A_part_that_is_allocated_elsewhere_stays_until_it_is_pinned_there()
    {
        await UploadAsync(UploadPinning.Blocks, _blocks[..2]);
        Commit(isLocal: false);
        _pinset.AllowsDeletion = false;
        await PassAsync(minutes: 90);
        Assert.Equal(2, await CountBlocksAsync());
        _pinset.AllowsDeletion = true;
        await PassAsync(minutes: 1);
        Assert.Equal(0, await CountBlocksAsync());
    }

    [KuboFact]
    public async Task An_unpin_frees_the_parts_of_an_unfinished_DAG()
    {
        await UploadAsync(UploadPinning.Blocks, _blocks[..2]);
        Assert.True(await TryDeleteAsync(await BeginCheckAsync()));
        Assert.Equal(0, await CountBlocksAsync());
    }

    [KuboFact]
    public async Task An_unpin_without_a_ticket_does_not_take_the_pin_on_which_an_upload_relies()
    {
        await UploadAsync(UploadPinning.Roots);
        await TrackAsync();
        using (var session = _pins.BeginUpload())
        {
            var claim = new UploadDeclarations(() => CreateEnd(UploadPinning.Roots)).Create(AnchorBuilder.CreateNode([]).Cid, isLast: true);
            Assert.Empty(await session.DeclareAsync(claim, default));
            await _connector.Client.UnpinAsync(new() { Cid = Root.ToByteString() });
        }

        _pinset.OpenUploads = null;
        await PassAsync(minutes: 1);
        Assert.Equal(3, await CountBlocksAsync());
        _pinset.OpenUploads = [];
        await PassAsync(minutes: 1);
        Assert.Equal(0, await CountBlocksAsync());
    }

    [KuboTheory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task An_import_that_pauses_lets_garbage_be_collected_and_loses_no_block(bool pausesAtEnd)
    {
        var filler = new byte[1 << 20];
        var large = new KuboBlock(CidPrefix.V1.Sum(Multicodec.Raw, filler), filler);
        KuboBlock[] blocks = [_blocks[1], _blocks[2], .. Enumerable.Repeat(large, 8), _blocks[0]];
        var pacer = new CollectingPacer(_kubo, pausesAtEnd);
        var anchors = new List<Cid>();

        var stored = await _kubo.ImportAsync(blocks.ToAsyncEnumerable(), SelectPins, pacer);

        Assert.Equal((11, 1, 1), (stored.Blocks, pacer.Pauses, anchors.Count));
        Assert.True(await _kubo.TryRemovePinAsync(anchors[0]));
        Assert.Equal(3, await CountBlocksAsync());

        Task<IReadOnlyList<Cid>> SelectPins(Cid anchor, bool isLast, CancellationToken cancellationToken)
        {
            if (!isLast)
                anchors.Add(anchor);
            return Task.FromResult<IReadOnlyList<Cid>>([isLast ? Root : anchor]);
        }
    }

    [KuboTheory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task An_upload_of_several_requests_keeps_its_blocks_until_it_ends(bool succeeds)
    {
        var timeProvider = new RecordingTimeProvider();
        var kubo = new KuboClient(_options, null, timeProvider);
        await using var direct = new LocalIpfsDaemon(kubo, _connector.Client, TimeProvider.System, NullLogger.Instance);
        using var leaving = new CancellationTokenSource();
        var source = Channel.CreateUnbounded<KuboBlock>();

        // Without this block the upload would stay in memory until its end.
        var filler = new byte[SmallUploadLimits.MaxBytes];
        Assert.True(source.Writer.TryWrite(new KuboBlock(CidPrefix.V1.Sum(Multicodec.Raw, filler), filler)));
        Assert.True(source.Writer.TryWrite(_blocks[1]) && source.Writer.TryWrite(_blocks[2]));
        var before = await CountPinsAsync();
        var import = direct.ImportAsync(source.Reader.ReadAllAsync(), () => CreateEnd(UploadPinning.Roots), leaving.Token);
        await Eventually.HoldsAsync(() => Task.FromResult(source.Reader.Count == 0 && timeProvider.TimersIn(TimeSpan.FromSeconds(1)) > 0));
        timeProvider.Advance(TimeSpan.FromSeconds(30));
        await Eventually.HoldsAsync(async () => await CountPinsAsync() > before);
        await PassAsync(minutes: 90);
        Assert.Equal(2, await CountBlocksAsync());

        if (succeeds)
        {
            Assert.True(source.Writer.TryWrite(_blocks[0]) && source.Writer.TryComplete());
            Assert.Equal(4, await import);
            Commit();
            await TrackAsync();
        }
        else
        {
            await leaving.CancelAsync();
            await Assert.ThrowsAnyAsync<OperationCanceledException>(() => import);
            await PassAsync(minutes: 0);
        }

        Assert.Equal(succeeds ? (3, before + 1) : (0, before), (await CountBlocksAsync(), await CountPinsAsync()));
    }

    /// <summary>Sends a whole upload to the connector.</summary>
    protected virtual async Task SendAsync(Contracts.V1.Connector.ConnectorClient connector, PutBlocksRequest upload)
    {
        using var call = connector.PutBlocks();
        await call.RequestStream.WriteAsync(upload);
        await call.RequestStream.CompleteAsync();
        Assert.Equal(upload.End is not null, (await call.ResponseStream.ReadAllAsync().LastAsync()).Pinned);
    }

    private static KuboBlock[] CreateDag()
    {
        KuboBlock[] leaves = [AnchorBuilder.CreateNode([]), AnchorBuilder.CreateNode([])];
        return [AnchorBuilder.CreateNode(leaves.Select(static leaf => leaf.Cid)), .. leaves];
    }

    private async Task StartAsync()
    {
        _pins = new KeeperFixture(_kubo, _folder, _timeProvider).CreateKeeper(_pinset);
        _connector = await ConnectorFixture.StartAsync(_options.Address, pins: _pins);
    }

    private async Task RestartAsync()
    {
        await _connector.DisposeAsync();
        await StartAsync();
    }

    private async Task PassAsync(int minutes)
    {
        await BeginCheckAsync();
        await _pins.Sweeper.SweepAsync(default);
        _timeProvider.Advance(TimeSpan.FromMinutes(minutes));
        await _pins.Sweeper.SweepAsync(default);
    }

    private void Commit(bool isLocal = true) => _pinset.Records[Root] = new PinRecord(isLocal, MaxDepth: -1);

    private async Task<BeginCheckResponse> BeginCheckAsync() =>
        await _connector.Client.BeginCheckAsync(new() { Cids = { Root.ToByteString() } });

    private Task TrackAsync() => _pins.PinAsync(new KuboPinRequest { Cid = Root }, null, default);

    private async Task<bool> TryDeleteAsync(BeginCheckResponse check)
    {
        using var stream = _connector.Client.Calls();
        var call = new ConnectorCall { Id = 1, Unpin = new() { Cid = Root.ToByteString(), Ticket = check.Ticket } };
        await stream.RequestStream.WriteAsync(new ConnectorCallBatch { Calls = { call } });
        await stream.RequestStream.CompleteAsync();
        var result = await stream.ResponseStream.ReadAllAsync().SelectMany(static batch => batch.Results).SingleAsync();
        Assert.Null(result.Error);
        return result.Done is not null;
    }

    private UploadEnd CreateEnd(UploadPinning pinning) => new()
    {
        UploadId = ByteString.CopyFrom(Guid.NewGuid().ToByteArray()),
        Roots = { Root.ToByteString() },
        Pinning = pinning,
        Sender = Sender,
    };

    /// <summary>Uploads through the connector; without a pinning as v1.1.6 does.</summary>
    private async Task<AbortUploadRequest> UploadAsync(UploadPinning? pinning, KuboBlock[]? blocks = null)
    {
        var request = new PutBlocksRequest { End = pinning is { } named ? CreateEnd(named) : null };
        foreach (var block in blocks ?? _blocks)
            request.Blocks.Add(new Block { Cid = block.Cid.ToByteString(), Data = ByteString.CopyFrom(block.Data.Span) });
        await SendAsync(_connector.Client, request);
        return new AbortUploadRequest { UploadId = request.End?.UploadId ?? ByteString.Empty };
    }

    private async Task<int> CountPinsAsync() => await _kubo.ListPinsAsync("recursive").CountAsync();

    /// <summary>Collects garbage, then counts the blocks that can be read.</summary>
    private async Task<int> CountBlocksAsync()
    {
        Assert.All(await _kubo.RepoGcAsync().ToListAsync(), static item => Assert.Empty(item.Error));
        var count = 0;
        foreach (var block in _blocks)
        {
            using var response = await Http.PostAsync(new Uri(ipfs.Daemon.ApiUri, $"block/get?arg={block.Cid}&offline=true"), null);
            count += (await response.Content.ReadAsByteArrayAsync()).AsSpan().SequenceEqual(block.Data.Span) ? 1 : 0;
        }

        return count;
    }

    /// <summary>Makes an import pause once, and collects garbage meanwhile.</summary>
    private sealed class CollectingPacer(KuboClient kubo, bool pausesAtEnd) : IImportPacer
    {
        public int Pauses { get; private set; }

        public ValueTask<bool> MustPauseAsync(bool isLast, CancellationToken cancellationToken) =>
            new(Pauses == 0 && isLast == pausesAtEnd);

        public async Task PauseAsync(CancellationToken cancellationToken)
        {
            Pauses++;
            await kubo.RepoGcAsync(cancellationToken).ToListAsync(cancellationToken);
        }
    }
}
