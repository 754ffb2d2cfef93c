using Cluster.Connector.Uploads;
using Cluster.Contracts;
using Cluster.Contracts.V1;
using Google.Protobuf;
using Grpc.Core;
using Ipld;
using Libp2p;
using Microsoft.Extensions.Logging.Abstractions;

namespace Cluster.Connector.Tests;

/// <summary>The settling of an upload whose sender has been drained.</summary>
public sealed class LostUploadTests : IDisposable
{
    private static readonly Cid Root = Cid.Parse("bafkqaaa");
    private static readonly ByteString Sender = PeerId.Parse("QmXZrtE5jQwXNqCJMfHUTQkvhQ4ZAnqMnmzFMJfLewuabc").ToByteString();
    private static readonly ByteString Member = PeerId.Parse("QmUZ13osndQ5uL4tPWHXe3iBgBgq9gfewcBMSCAuMBsDJ6").ToByteString();

    private readonly DirectoryInfo _folder = Directory.CreateTempSubdirectory();
    private readonly FakeTimeProvider _timeProvider = new();
    private readonly FakePinset _pinset = new() { Report = static _ => new() { MayLackRecords = true } };
    private UploadRecords _records;

    public LostUploadTests() => _records = Open();

    public void Dispose()
    {
        _records.Dispose();
        _folder.Delete(recursive: true);
    }

    [Theory]
    [InlineData("nothing")]
    [InlineData("a restart")]
    [InlineData("a crash")]
    public async Task An_upload_is_pinned_with_its_arrival_and_kind_before_it_is_settled(string happens)
    {
        var arrival = _timeProvider.GetUtcNow().ToUnixTimeMilliseconds();
        Receive(UploadKind.Shard);
        _timeProvider.Advance(TimeSpan.FromHours(1));
        if (happens != "nothing")
        {
            (happens == "a crash" ? (IDisposable)_records.Journal : _records).Dispose();
            _records = Open();
        }

        Assert.Empty(await ListAwaitedAsync());

        var expected = new ReceivedUpload { Root = Root.ToByteString(), ArrivalUnixMillis = arrival, Kind = UploadKind.Shard };
        Assert.Equal(new() { Sender = Sender, Uploads = { expected } }, Assert.Single(_pinset.Recoveries));
    }

    [Fact]
    public async Task An_upload_is_pinned_only_after_every_member_has_reported()
    {
        Receive();
        _pinset.Report = static peer => peer == Sender
            ? new() { MayLackRecords = true, AwaitedMembers = { Member } }
            : throw new RpcException(new(StatusCode.Unavailable, "off"));
        Assert.Equal([Member], await ListAwaitedAsync());
        Assert.Equal([Member], await ListAwaitedAsync());
        Assert.Empty(_pinset.Recoveries);

        _pinset.Report = static _ => new();
        await ListAwaitedAsync();

        Assert.Empty(await ListAwaitedAsync());
        Assert.Equal(Sender, Assert.Single(_pinset.Recoveries).Sender);
    }

    [Fact]
    public async Task A_piece_of_an_unfinished_upload_is_settled_without_a_pin()
    {
        Receive(UploadKind.Piece);
        Assert.Empty(await ListAwaitedAsync());
        Assert.Empty(_pinset.Recoveries);
    }

    [Fact]
    public async Task A_follower_keeps_the_upload_until_somebody_pins_it()
    {
        Receive();
        _pinset.IsFollower = true;
        Assert.Equal([Sender], await ListAwaitedAsync());
        _pinset.IsFollower = false;
        Assert.Empty(await ListAwaitedAsync());
    }

    private UploadRecords Open() => new(_folder.FullName, _timeProvider, NullLogger.Instance);

    private void Receive(UploadKind kind = default)
    {
        _records.Unsettled.Add(Root, Sender, ByteString.CopyFromUtf8("id"), new() { Run = 7 }, kind);
        _records.Journal.TryAdd(new(Root, Root, _timeProvider.GetUtcNow()) { Pinning = UploadPinning.Roots, Kind = kind });
    }

    private async Task<IEnumerable<ByteString>> ListAwaitedAsync()
    {
        var settler = new UploadSettler(_records.Unsettled, _records.Journal, _pinset, _timeProvider, NullLogger.Instance);
        var check = await settler.BeginCheckAsync(new() { Cids = { Root.ToByteString() } }, default);
        return check.Unsettled.Select(static upload => upload.Sender);
    }
}
