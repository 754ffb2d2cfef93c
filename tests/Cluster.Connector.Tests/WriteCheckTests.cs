using Cluster.Connector.Space;
using Cluster.Connector.Uploads;
using Grpc.Core;
using Ipld;
using KuboRpc;
using Microsoft.Extensions.Logging.Abstractions;

namespace Cluster.Connector.Tests;

public sealed class WriteCheckTests
{
    private readonly FakeTimeProvider _timeProvider = new();
    private readonly FakeRepository _repository = new();
    private readonly RoomGuard _room;

    public WriteCheckTests() => _room = new RoomGuard(_repository, _timeProvider, NullLogger.Instance);

    [Theory]
    [InlineData("read-only file system", true)]
    [InlineData("input/output error", false)]
    [InlineData("permission denied", false)]
    public async Task A_peer_that_cannot_write_offers_no_room_until_it_can(string error, bool seesDisk)
    {
        Assert.Equal((900UL, null), await MeasureAsync());
        _repository.Error = error;
        _repository.SeemsReadOnly = seesDisk;
        if (!seesDisk)
            _room.OnWriteFailed();

        Assert.Equal((0UL, error), await MeasureAsync());
        var admission = new UploadAdmission(new UploadTracker(_timeProvider), _room, _timeProvider)
        {
            PeerName = "two",
            MakesRoom = true,
        };
        var rejection = await Assert.ThrowsAsync<RpcException>(() => admission.BeginAsync(default));
        Assert.Equal($"peer \"two\" cannot store anything: {error}", rejection.Status.Detail);

        _repository.Error = null;
        _timeProvider.Advance(TimeSpan.FromSeconds(5));
        Assert.Equal((900UL, null), await MeasureAsync());
    }

    [Fact]
    public async Task A_sandbox_and_bad_content_cost_no_room_and_few_tests()
    {
        _repository.SeemsReadOnly = true;
        Assert.Equal((900UL, 0), ((await MeasureAsync()).Room, _repository.Tests));
        for (var i = 0; i < 10; i++)
        {
            _room.OnWriteFailed();
            Assert.Equal((900UL, 1), ((await MeasureAsync()).Room, _repository.Tests));
        }
    }

    [Fact]
    public async Task A_read_only_disk_of_the_pins_counts_although_blocks_can_be_written()
    {
        _room.Observe(new InvalidKuboResponseException("write datastore/1.log: read-only file system"));
        Assert.Equal(0UL, (await MeasureAsync()).Room);
        _timeProvider.Advance(TimeSpan.FromMinutes(5));
        Assert.Equal((900UL, null), await MeasureAsync());
    }

    /// <summary>With the interface's default, a layer would report a test write as successful without passing it on.</summary>
    [Fact]
    public void Every_layer_around_the_repository_implements_all_its_methods()
    {
        var layers = typeof(RoomGuard).Assembly.GetTypes().Where(type => type.IsClass && type.IsAssignableTo(typeof(IKuboRepository)));
        Assert.NotEmpty(layers);
        Assert.All(layers, layer => Assert.All(
            layer.GetInterfaceMap(typeof(IKuboRepository)).TargetMethods, method => Assert.False(method.DeclaringType!.IsInterface)));
    }

    private async Task<(ulong Room, string? Error)> MeasureAsync()
    {
        var stat = await _room.GetStatAsync(default);
        return (stat.StorageMax - stat.RepoSize, stat.StoreError);
    }

    private sealed class FakeRepository : IKuboRepository
    {
        public string? Error { get; set; }

        public bool SeemsReadOnly { get; set; }

        public int Tests { get; private set; }

        public Task<RepoStat> RepoStatAsync(CancellationToken cancellationToken) =>
            Task.FromResult(new RepoStat(100, 1000) { SeemsReadOnly = SeemsReadOnly });

        public Task TestWriteAsync(CancellationToken cancellationToken)
        {
            Tests++;
            return Error is null ? Task.CompletedTask : Task.FromException(new InvalidKuboResponseException(Error));
        }

        public Task<bool> IsPinnedAsync(Cid cid, CancellationToken cancellationToken) => Task.FromResult(false);

        public Task<ulong> GetStatedSizeAsync(Cid cid, bool missingOnly, CancellationToken cancellationToken) =>
            throw new NotSupportedException();

        public Task<KuboPinOutcome> PinAsync(
            KuboPinRequest request, IProgress<KuboPinProgress>? progress, CancellationToken cancellationToken) =>
            throw new NotSupportedException();

        public ulong? TakeImportedPin(Cid cid) => null;
    }
}
