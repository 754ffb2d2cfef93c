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
    private readonly List<UploadJournal> _opened = [];

    private string Table => Path.Combine(_folder, UploadPinFolder.TableName);

    public void Dispose()
    {
        _opened.ForEach(static journal => journal.Dispose());
        Directory.Delete(_folder, recursive: true);
    }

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

    [Fact]
    public void The_files_of_release_72ee567_are_read_and_removed()
    {
        const string root = "QmZULkCELmmk5XNfCgTnCyFgAVxBRBXyDHGGMVoLFLiXEN";
        File.WriteAllText(
            Path.Combine(_folder, "c609b9189667c8e178d573f7450751fd916f60055209e0a0dcc45950cdd92b67.json"),
            $$"""{"Version":1,"Pin":"{{root}}","Root":"{{root}}","Since":"1970-01-01T00:00:00+00:00",""" +
            """
            "UploadId":"AQ==","Pinning":1,"Name":"","IsAbandoned":false}
            """);
        var entry = new UploadPin(Cid.Parse(root), Cid.Parse(root), DateTimeOffset.UnixEpoch)
        {
            UploadId = "AQ==",
            Pinning = UploadPinning.Roots,
        };
        Assert.Equal([entry], Open().GetAll());
        Open().Remove(entry.Pin, entry.Root);
        Assert.Empty(Directory.GetFiles(_folder));
    }

    [Fact]
    public void Roots_that_come_and_go_reuse_one_slot_and_create_no_files()
    {
        for (var number = 0; number < 100; number++)
        {
            var (journal, entry) = (Open(), CreateRootEntry(number));
            Assert.True(journal.TryAdd(entry));
            Assert.Equal([entry], ReadStored(_folder));
            (number % 2 == 0 ? journal : Open()).Remove(entry.Pin, entry.Root);
        }

        Assert.Empty(ReadStored(_folder));
        Assert.Equal(UploadPinTable.SlotBytes, new FileInfo(Assert.Single(Directory.GetFiles(_folder))).Length);
    }

    [Fact]
    public void Entries_for_which_the_table_has_no_room_get_files()
    {
        UploadPin[] entries =
        [
            CreateRootEntry(-1) with { Name = new string('n', UploadPinTable.SlotBytes) },
            .. Enumerable.Range(0, UploadPinTable.MaxSlots + 1).Select(CreateRootEntry),
        ];
        var journal = Open();
        Assert.All(entries, entry => Assert.True(journal.TryAdd(entry)));
        Assert.Equal(2, Directory.GetFiles(_folder, "*.json").Length);

        journal = Open();
        Assert.True(journal.GetAll().ToHashSet().SetEquals(entries));
        foreach (var entry in entries)
            journal.Remove(entry.Pin, entry.Root);
        Assert.Empty(ReadStored(_folder));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_changed_entry_never_returns_in_its_old_form(bool isInterrupted)
    {
        var entry = CreateRootEntry(1);
        Open().TryAdd(entry);
        var table = File.ReadAllBytes(Table);
        var changed = Open().Update([entry], static current => current with { IsAbandoned = true });
        if (isInterrupted)
            File.WriteAllBytes(Table, table);

        var journal = Open();
        Assert.Equal(changed, journal.GetAll());
        journal.Remove(entry.Pin, entry.Root);
        Assert.Empty(ReadStored(_folder));
    }

    [Fact]
    public void A_damaged_slot_costs_only_its_own_entry()
    {
        var (damaged, other) = (CreateRootEntry(1), CreateRootEntry(2));
        Assert.True(Open().TryAdd(damaged) && Open().TryAdd(other));
        var whole = File.ReadAllBytes(Table);
        for (var i = 0; i < whole.AsSpan(0, UploadPinTable.SlotBytes).TrimEnd((byte)0).Length; i++)
        {
            File.WriteAllBytes(Table, [.. whole[..i], (byte)(whole[i] ^ (1 << (i % 8))), .. whole[(i + 1)..]]);
            Assert.Equal([other], ReadStored(_folder));
            File.WriteAllBytes(Table, whole[..(UploadPinTable.SlotBytes + i)]);
            Assert.Equal([damaged], ReadStored(_folder));
        }
    }

    /// <summary>Returns the entries that a restarted connector would find.</summary>
    internal static IReadOnlyList<UploadPin> ReadStored(string folder)
    {
        using var journal = new UploadJournal(folder, NullLogger.Instance);
        return journal.GetAll();
    }

    private static Cid CreateCid(int number) => CidPrefix.V1.Sum(Multicodec.Raw, BitConverter.GetBytes(number));

    private static UploadPin CreateRootEntry(int number) =>
        new(CreateCid(number), CreateCid(number), DateTimeOffset.UnixEpoch) { UploadId = "AQ==", Pinning = UploadPinning.Roots };

    private UploadJournal Open()
    {
        _opened.Add(new UploadJournal(_folder, NullLogger.Instance));
        return _opened[^1];
    }
}
