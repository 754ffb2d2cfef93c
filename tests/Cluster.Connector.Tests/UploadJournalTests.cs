using Cluster.Connector.Uploads;
using Cluster.Contracts.V1;
using Ipld;
using Microsoft.Extensions.Logging.Abstractions;

namespace Cluster.Connector.Tests;

public sealed class UploadJournalTests : IDisposable
{
    private static readonly UploadPin Entry = new(CreateCid(1), CreateCid(2), DateTimeOffset.UnixEpoch)
    {
        UploadId = "AQ==",
        Pinning = UploadPinning.Blocks,
        Name = "a \"name\"",
        IsAbandoned = true,
    };

    private readonly string _folder = Directory.CreateTempSubdirectory("uploads-").FullName;

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    [Fact]
    public void Entries_and_their_removal_survive_a_restart()
    {
        var rootless = Entry with { Root = default };
        Assert.True(Open().TryAdd(Entry) && Open().TryAdd(rootless));
        Assert.Equal(Entry, Open().Get(Entry.Pin, Entry.Root));
        Assert.True(Open().TryRemoveShared(Entry));
        Assert.False(Open().TryRemoveShared(rootless));
        Assert.Equal([rootless], Open().GetAll());
    }

    [Fact]
    public void A_damaged_file_never_names_another_pin()
    {
        Open().TryAdd(Entry);
        var file = Assert.Single(Directory.GetFiles(_folder));
        var whole = File.ReadAllBytes(file);
        var random = new Random(1);
        for (var i = 0; i < whole.Length; i++)
        {
            File.WriteAllBytes(file, whole[..i]);
            Assert.Empty(Open().GetAll());
            File.WriteAllBytes(file, [.. whole[..i], (byte)(whole[i] ^ (1 << random.Next(8))), .. whole[(i + 1)..]]);
            Assert.All(Open().GetAll(), read => Assert.Equal((Entry.Pin, Entry.Root), (read.Pin, read.Root)));
        }
    }

    private static Cid CreateCid(byte number) => CidPrefix.V1.Sum(Multicodec.Raw, [number]);

    private UploadJournal Open() => new(_folder, NullLogger.Instance);
}
