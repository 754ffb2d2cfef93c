using System.Text;
using System.Threading.Channels;
using Cluster.Connector.Versions;
using Ipld;
using KuboRpc;

namespace Cluster.Connector.Tests;

public sealed class VersionPinnerTests : IKuboRepository
{
    private static readonly TimeSpan PinTimeout = TimeSpan.FromMinutes(2);

    private readonly Dictionary<Cid, byte[]> _blocks = [];
    private readonly Channel<Call> _calls = Channel.CreateUnbounded<Call>();
    private readonly FakeTimeProvider _time = new();
    private readonly VersionPinner _pinner;
    private int _reads;
    private DateTimeOffset _upSince;

    public VersionPinnerTests() => _pinner = new(this, GetBlockAsync, PinTimeout, _time) { GetUpSince = () => _upSince };

    [Fact]
    public async Task Versions_wait_for_the_first_and_are_pinned_from_it()
    {
        Cid[] versions = [CreateVersion(0), CreateVersion(1), CreateVersion(2)];
        var pins = versions.Select(cid => _pinner.PinAsync(new() { Cid = cid })).ToList();
        var first = await NextAsync();
        Assert.Equal((versions[0], null, 0), (first.Request.Cid, first.Request.UpdateFrom, _calls.Reader.Count));

        first.Result.SetResult(KuboPinOutcome.Added);

        Assert.Equal([versions[0], versions[0]], [(await NextAsync()).Request.UpdateFrom, (await NextAsync()).Request.UpdateFrom]);
        Assert.Equal(KuboPinOutcome.Added, await pins[0]);
    }

    [Fact]
    public async Task After_a_failure_another_version_goes_first()
    {
        var failing = _pinner.PinAsync(new() { Cid = CreateVersion(0) });
        _ = (_pinner.PinAsync(new() { Cid = CreateVersion(1) }), _pinner.PinAsync(new() { Cid = CreateVersion(2) }));
        (await NextAsync()).Result.SetException(new InvalidKuboResponseException("broken"));
        await Assert.ThrowsAsync<InvalidKuboResponseException>(() => failing);

        var second = await NextAsync();
        second.Result.SetResult(KuboPinOutcome.Added);

        Assert.Equal((null, second.Request.Cid), (second.Request.UpdateFrom, (await NextAsync()).Request.UpdateFrom));
    }

    [Fact]
    public async Task A_stalled_version_holds_up_no_other()
    {
        _ = (_pinner.PinAsync(new() { Cid = CreateVersion(0) }), _pinner.PinAsync(new() { Cid = CreateVersion(1) }));
        await NextAsync();

        _time.Advance(PinTimeout / 2);

        Assert.Null((await NextAsync()).Request.UpdateFrom);
    }

    [Fact]
    public async Task A_version_that_went_on_alone_stops_reading_when_the_stalled_one_ends()
    {
        _ = (_pinner.PinAsync(new() { Cid = CreateVersion(0) }), _pinner.PinAsync(new() { Cid = CreateVersion(1) }));
        var first = await NextAsync();
        _time.Advance(PinTimeout / 2);
        await NextAsync();

        first.Result.SetResult(KuboPinOutcome.Added);

        Assert.Equal(first.Request.Cid, (await NextAsync()).Request.UpdateFrom);
    }

    [Fact]
    public async Task A_version_that_went_on_alone_waits_again_when_the_stalled_one_makes_progress()
    {
        _ = (_pinner.PinAsync(new() { Cid = CreateVersion(0) }), _pinner.PinAsync(new() { Cid = CreateVersion(1) }));
        var first = await NextAsync();
        _time.Advance(PinTimeout / 2);
        var alone = await NextAsync();

        first.Progress!.Report(new(100, 1000));

        await Eventually.HoldsAsync(() =>
        {
            _time.Advance(TimeSpan.FromMilliseconds(100));
            return alone.Token.IsCancellationRequested;
        });
    }

    [Theory]
    [InlineData("nothing", true)]
    [InlineData("damage", false)]
    [InlineData("age", false)]
    [InlineData("restart", false)]
    [InlineData("unread", false)]
    [InlineData("quota", false)]
    [InlineData("direct", false)]
    [InlineData("unrelated", false)]
    public async Task Only_a_related_pin_whose_blocks_were_recently_read_is_a_source(string obstacle, bool isSource)
    {
        await PinAsync(new() { Cid = CreateVersion(0) }, obstacle == "unread" ? KuboPinOutcome.AlreadyPinned : KuboPinOutcome.Added);
        if (obstacle == "damage")
            _pinner.OnDamageFound();
        if (obstacle == "restart")
            _upSince = _time.GetUtcNow();
        _time.Advance(TimeSpan.FromDays(obstacle == "age" ? 7 : 6));
        var next = CreateVersion(1, obstacle == "unrelated" ? "other" : "folder");

        var sent = await PinAsync(new() { Cid = next, IsMetered = obstacle == "quota", MaxDepth = obstacle == "direct" ? 0 : -1 });

        Assert.Equal(isSource, sent.UpdateFrom is not null);
    }

    [Fact]
    public async Task An_update_does_not_renew_the_date_of_its_source()
    {
        await PinAsync(new() { Cid = CreateVersion(0) });
        _time.Advance(TimeSpan.FromDays(6));
        await PinAsync(new() { Cid = CreateVersion(1) }, KuboPinOutcome.Updated);
        _time.Advance(TimeSpan.FromDays(1));

        Assert.Null((await PinAsync(new() { Cid = CreateVersion(2) })).UpdateFrom);
    }

    [Fact]
    public async Task Among_masses_of_small_pins_a_version_is_recognized_by_its_progress()
    {
        var first = await PinAsync(new() { Cid = CreateVersion(0) });
        for (var i = 0; i < 100; i++)
            await PinAsync(new() { Cid = Store([new(first.Cid, "a", 10), new(first.Cid, $"{i}", 10)]) });
        Assert.InRange(_reads, 1, 20);

        _ = _pinner.PinAsync(new() { Cid = CreateVersion(1) });
        (await NextAsync()).Progress!.Report(new(10, 2 << 20));

        Assert.Equal(first.Cid, (await NextAsync()).Request.UpdateFrom);
    }

    Task<KuboPinOutcome> IKuboRepository.PinAsync(
        KuboPinRequest request, IProgress<KuboPinProgress>? progress, CancellationToken cancellationToken)
    {
        var call = new Call(request, progress, new(TaskCreationOptions.RunContinuationsAsynchronously), cancellationToken);
        _calls.Writer.TryWrite(call);
        return call.Result.Task.WaitAsync(cancellationToken);
    }

    Task<bool> IKuboRepository.IsPinnedAsync(Cid cid, CancellationToken cancellationToken) => Task.FromResult(false);

    Task<RepoStat> IKuboRepository.RepoStatAsync(CancellationToken cancellationToken) => throw new NotSupportedException();

    Task<ulong> IKuboRepository.GetStatedSizeAsync(Cid cid, bool missingOnly, CancellationToken cancellationToken) =>
        throw new NotSupportedException();

    ulong? IKuboRepository.TakeImportedPin(Cid cid) => null;

    private Task<Call> NextAsync() => _calls.Reader.ReadAsync().AsTask().WaitAsync(TimeSpan.FromMinutes(1));

    private async Task<KuboPinRequest> PinAsync(KuboPinRequest request, KuboPinOutcome outcome = KuboPinOutcome.Added)
    {
        var pinning = _pinner.PinAsync(request);
        var call = await NextAsync();
        call.Result.SetResult(outcome);
        await pinning;
        return call.Request;
    }

    /// <summary>Creates a folder that is wrapped in another, so that the roots of its versions have no link in common.</summary>
    private Cid CreateVersion(int version, string name = "folder")
    {
        var files = Enumerable.Range(version, 20).Select(file => $"{name} {file}")
            .Select(static file => new DagPbLink(CidPrefix.V1.Sum(Multicodec.Raw, Encoding.ASCII.GetBytes(file)), file, 500_000));
        return Store([new(Store([.. files]), name, 10_000_000)]);
    }

    private Cid Store(DagPbLink[] links)
    {
        var data = DagPbNode.Encode(links, null);
        var cid = CidPrefix.V1.Sum(Multicodec.DagPb, data);
        _blocks[cid] = data;
        return cid;
    }

    private Task<byte[]> GetBlockAsync(Cid cid, CancellationToken cancellationToken)
    {
        _reads++;
        return Task.FromResult(_blocks[cid]);
    }

    private sealed record Call(
        KuboPinRequest Request, IProgress<KuboPinProgress>? Progress, TaskCompletionSource<KuboPinOutcome> Result, CancellationToken Token);
}
