using Cluster.Connector.Uploads;
using Cluster.Contracts;
using Google.Protobuf;
using Ipld;
using Libp2p;
using Microsoft.Extensions.Logging.Abstractions;

namespace Cluster.Connector.Tests;

public sealed class UnsettledUploadsTests : IDisposable
{
    private static readonly Cid Root = Cid.Parse("bafkqaaa");
    private static readonly ByteString Sender = PeerId.Parse("QmXZrtE5jQwXNqCJMfHUTQkvhQ4ZAnqMnmzFMJfLewuabc").ToByteString();

    private readonly DirectoryInfo _parent = Directory.CreateTempSubdirectory();

    private string Folder => Path.Combine(_parent.FullName, "uploads");

    public void Dispose() => _parent.Delete(recursive: true);

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void A_sender_whose_file_could_not_be_written_at_first_is_still_awaited_after_a_restart(bool uploadsAgain)
    {
        var uploads = Open();
        File.WriteAllText(Folder, "in the way");
        uploads.Add(Root, Sender, ByteString.CopyFromUtf8("first"));
        File.Delete(Folder);

        if (uploadsAgain)
            uploads.Add(Root, Sender, ByteString.CopyFromUtf8("second"));
        else
            Assert.False(uploads.Prune());

        Assert.Equal(Sender, Assert.Single(Open().Get(Root)).Sender);
    }

    private UnsettledUploads Open() => new(new SenderFiles(Folder, NullLogger.Instance), new FakeTimeProvider());
}
