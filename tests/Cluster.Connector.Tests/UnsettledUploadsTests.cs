using Cluster.Connector.Uploads;
using Cluster.Contracts;
using Cluster.Contracts.V1;
using Google.Protobuf;
using Ipld;
using Libp2p;
using Microsoft.Extensions.Logging.Abstractions;

namespace Cluster.Connector.Tests;

public sealed class UnsettledUploadsTests : IDisposable
{
    private static readonly Cid Root = Cid.Parse("bafkqaaa");
    private static readonly ByteString Sender = PeerId.Parse("QmXZrtE5jQwXNqCJMfHUTQkvhQ4ZAnqMnmzFMJfLewuabc").ToByteString();
    private static readonly PinsetMark Mark = new() { Epoch = ByteString.CopyFromUtf8("epoch"), Run = 7, Sequence = 3 };

    private readonly DirectoryInfo _parent = Directory.CreateTempSubdirectory();
    private readonly FakeTimeProvider _timeProvider = new();

    private string Folder => Path.Combine(_parent.FullName, "uploads");

    public void Dispose() => _parent.Delete(recursive: true);

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void A_sender_whose_file_could_not_be_written_at_first_is_still_awaited_after_a_restart(bool uploadsAgain)
    {
        var uploads = Open();
        File.WriteAllText(Folder, "in the way");
        uploads.Add(Root, Sender, ByteString.CopyFromUtf8("first"), Mark);
        File.Delete(Folder);

        if (uploadsAgain)
            uploads.Add(Root, Sender, ByteString.CopyFromUtf8("second"), Mark);
        else
            Assert.False(uploads.Prune());

        var awaited = Assert.Single(Open().Get(Root));
        Assert.Equal((Sender, Mark), (awaited.Sender, awaited.Mark));
    }

    [Fact]
    public void The_earliest_mark_of_a_sender_outlasts_a_restart()
    {
        var uploads = Open();
        uploads.Add(Root, Sender, ByteString.CopyFromUtf8("of another peer"), mark: null);
        Assert.Null(Assert.Single(Open().Get(Root)).Mark);

        uploads.Add(Root, Sender, ByteString.CopyFromUtf8("first"), Mark);
        uploads.Add(Root, Sender, ByteString.CopyFromUtf8("second"), new() { Epoch = ByteString.CopyFromUtf8("blank") });
        Assert.Equal(Mark, Assert.Single(Open().Get(Root)).Mark);
    }

    [Fact]
    public void A_damaged_file_gives_a_mark_that_no_pinset_has()
    {
        Open().Add(Root, Sender, ByteString.CopyFromUtf8("first"), Mark);
        File.WriteAllBytes(Assert.Single(Directory.GetFiles(Folder)), new byte[20]);

        Assert.Equal(new PinsetMark(), Assert.Single(Open().Get(Root)).Mark);
    }

    [Fact]
    public void A_sender_stays_on_disk_until_the_member_in_its_place_is_written()
    {
        var (uploads, member) = (Open(), PrivateKey.GenerateEd25519().PeerId);
        uploads.Add(Root, Sender, ByteString.CopyFromUtf8("first"), Mark);
        var obstacle = Directory.CreateDirectory(Path.Combine(Folder, member.ToString() + ".sender"));
        var upload = Assert.Single(uploads.GetAll());
        uploads.Add(upload with { Sender = member.ToByteString(), Mark = null });
        uploads.Settle([upload]);
        _timeProvider.Advance(TimeSpan.FromMinutes(1));
        uploads.Prune();
        Assert.Equal(Sender, Assert.Single(Open().Get(Root)).Sender);

        obstacle.Delete();
        uploads.Prune();
        uploads.Prune();
        Assert.Equal(member.ToByteString(), Assert.Single(Open().Get(Root)).Sender);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void After_a_clean_stop_only_the_unsettled_content_waits_for_its_sender(bool isSettled)
    {
        var (uploads, other) = (Open(), CidPrefix.V1.Sum(Multicodec.Raw, [1]));
        uploads.Add(Root, Sender, ByteString.CopyFromUtf8("first"), Mark);
        uploads.Settle(isSettled ? uploads.GetAll() : []);
        uploads.Close();

        uploads = Open();
        Assert.Empty(uploads.Get(other));
        Assert.Equal(isSettled ? [] : [Mark], uploads.Get(Root).Select(static upload => upload.Mark));

        // The peer crashes during the next series of uploads.
        uploads.Add(other, Sender, ByteString.CopyFromUtf8("second"), Mark);
        Assert.Equal(Mark, Assert.Single(Open().Get(other)).Mark);
    }

    private UnsettledUploads Open() => new(new SenderFiles(Folder, NullLogger.Instance), _timeProvider);
}
