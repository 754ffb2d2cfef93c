using Cluster.Pinset.RaftStore;
using Cluster.Pinset.SystemRecords;
using Cluster.Pinset.Transfer;

namespace Cluster.Pinset.Tests;

public sealed class DamageTests : IDisposable
{
    private readonly StoreFixture _fixture = new();

    public void Dispose() => _fixture.Dispose();

    [Theory]
    [InlineData("CURRENT")]
    [InlineData("MANIFEST-*")]
    public async Task All_pins_are_salvaged_without_a_manifest(string lost)
    {
        _fixture.Put([.. Enumerable.Range(0, 50).Select(i => StoreFixture.Pin(i))]);
        _fixture.Reopen();
        _fixture.Remove(7);
        using var export = new MemoryStream();
        await StateExport.RunAsync(_fixture.Store, export, CancellationToken.None);
        _fixture.Database.Dispose();
        File.Delete(Directory.GetFiles(_fixture.Database.Path, lost).Single());

        using var salvaged = new MemoryStream();
        StateSalvage.Run(_fixture.Database.Path, salvaged, CancellationToken.None);
        Assert.Equal(export.ToArray(), salvaged.ToArray());
    }

    [Fact]
    public void A_flipped_bit_in_a_table_costs_a_salvage_one_block()
    {
        _fixture.Put([.. Enumerable.Range(0, 5000).Select(i => StoreFixture.Pin(i))]);
        _fixture.Database.Dispose();
        var table = Directory.GetFiles(_fixture.Database.Path, "*.sst").Single();
        var bytes = File.ReadAllBytes(table);
        bytes[bytes.Length / 2] ^= 1;
        File.WriteAllBytes(table, bytes);

        var (count, errors, _) = StateSalvage.Run(_fixture.Database.Path, Stream.Null, CancellationToken.None);
        Assert.InRange(count, 4700, 4999);
        Assert.NotEmpty(errors);
    }

    [Fact]
    public async Task A_salvage_has_users_but_no_keys_and_keeps_the_apis_closed()
    {
        var user = new User("root", UserRole.Admin, DateTimeOffset.UnixEpoch);
        _fixture.Put(user.ToPin(), new ApiKey(new('a', 64), user.Name, user.Created, user.Created).ToPin());
        using MemoryStream export = new(), salvaged = new();
        await StateExport.RunAsync(_fixture.Store, export, CancellationToken.None);
        _fixture.Database.Dispose();
        Assert.True(StateSalvage.Run(_fixture.Database.Path, salvaged, CancellationToken.None).IsClosed);

        using var fresh = new StoreFixture();
        Assert.Equal(0, await ImportAsync(salvaged));
        Assert.True(fresh.Store.Access.Current is { IsClosed: true, Keys: [], Users.Count: 1 });
        Assert.Equal(1, await ImportAsync(export));

        async Task<int> ImportAsync(MemoryStream input)
        {
            var keys = 0;
            input.Position = 0;
            await StateImport.RunAsync(fresh.Store, input, new() { OnKey = () => keys++ }, CancellationToken.None);
            return keys;
        }
    }

    [Fact]
    public void Raft_members_survive_damage_at_any_byte_of_the_list_or_its_copy()
    {
        var folder = new RaftDataFolder(Path.GetDirectoryName(_fixture.Database.Path)!);
        byte[] members = [.. BitConverter.GetBytes(4L), .. "members"u8];
        File.WriteAllBytes(folder.Members, members);
        RaftMemberCopy.Save(folder);
        foreach (var file in (string[])[folder.Members, folder.Members + ".copy"])
        {
            var whole = File.ReadAllBytes(file);
            for (var at = 0; at < whole.Length; at++)
            {
                File.WriteAllBytes(file, whole[..at]);
                AssertWhole();
                File.WriteAllBytes(file, [.. whole[..at], (byte)(whole[at] ^ 1), .. whole[(at + 1)..]]);
                AssertWhole();
            }

            File.Delete(file);
            AssertWhole();

            void AssertWhole()
            {
                Assert.Equal(file == folder.Members, RaftMemberCopy.TryRestore(folder));
                Assert.Equal(members, File.ReadAllBytes(folder.Members));
            }
        }
    }

    [Fact]
    public void Raft_members_that_changed_after_the_last_copy_stay()
    {
        var folder = new RaftDataFolder(Path.GetDirectoryName(_fixture.Database.Path)!);
        File.WriteAllBytes(folder.Members, [.. BitConverter.GetBytes(4L), 1]);
        RaftMemberCopy.Save(folder);
        File.WriteAllBytes(folder.Members, [.. BitConverter.GetBytes(9L), 1, 2]);
        Assert.False(RaftMemberCopy.TryRestore(folder));
    }
}
