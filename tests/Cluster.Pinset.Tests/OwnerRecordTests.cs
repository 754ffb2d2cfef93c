using Cluster.Model;
using Cluster.Model.PinningService;
using Cluster.Pinset.SystemRecords;
using Cluster.Storage;

namespace Cluster.Pinset.Tests;

public sealed class OwnerRecordTests
{
    [Fact]
    public void Requests_that_an_older_version_has_replicated_get_their_owner_at_the_start()
    {
        using var fixture = new StoreFixture();
        fixture.Put(new PinningRequest { Id = PinningRequestId.Create(1), Cid = StoreFixture.Cid(1), Owner = "alice", Size = 7 }.ToPin());
        using (var older = new WriteBatch())
        {
            byte[] totals = [0x10, (byte)'Q'];
            older.DeletePrefix([0x10, (byte)'Y']);
            older.Put(totals, fixture.Database.GetBytes(totals).AsSpan(0, 24));
            fixture.Database.Write(older, Durability.Synced);
        }

        Assert.Equal(default, fixture.Store.Owners.GetUsage("alice"));
        fixture.Reopen();
        Assert.Equal(new(1, 7), fixture.Store.Owners.GetUsage("alice"));
    }

    [Fact]
    public void A_key_that_an_older_version_has_stored_as_a_pin_is_revoked_for_good()
    {
        using var fixture = new StoreFixture(new PinStoreOptions { HistoryTtl = TimeSpan.FromDays(1) });
        var time = DateTimeOffset.UnixEpoch;
        var key = new ApiKey(new('a', 64), "alice", time, time).ToPin();
        fixture.Put(new User("alice", UserRole.Pin, time).ToPin(), key with { Cid = StoreFixture.Cid(1) });
        fixture.Database.Put([0x10, (byte)'p', .. key.Cid.Bytes], [.. new byte[8], .. Records.PinRecord.ToBytes(key)], Durability.Synced);
        fixture.Reopen();
        Assert.Single(fixture.Store.Access.Current.Keys);

        using var transaction = fixture.Store.Begin();
        transaction.Remove(key.Cid);
        transaction.Commit(Durability.Buffered);
        Assert.Empty(fixture.Store.Access.Current.Keys);
        Assert.Null(fixture.Store.History.Find(key.Cid));
    }

    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    public void Changes_of_users_and_keys_add_up_to_what_a_restart_loads(int seed)
    {
        using var fixture = new StoreFixture();
        var random = new Random(seed);
        var watched = new Dictionary<string, (ApiKey, User)>();
        for (var round = 0; round < 40; round++)
        {
            var version = fixture.Store.Access.Current.Version;
            for (var commits = random.Next(1, 4); commits > 0; commits--)
                Change(fixture.Store, random);
            var access = fixture.Store.Access.Current;
            foreach (var hash in access.ListKeysChangedAfter(version)!.Select(key => key.Hash))
            {
                watched.Remove(hash);
                if (access.FindKey(hash[..16]) is { } key)
                    watched[hash] = (key, access.Users[key.User]);
            }

            if (round % 4 != 3)
                continue;
            fixture.Reopen();
            var loaded = fixture.Store.Access.Current;
            Assert.Equal(loaded.Keys.ToDictionary(key => key.Hash, key => (key, loaded.Users[key.User])), watched);
            Assert.Equal(loaded.Users.Values.OrderBy(user => user.Name), access.Users.Values.OrderBy(user => user.Name));
            Assert.Equal(loaded.IsClosed, access.IsClosed);
        }
    }

    [Fact]
    public void A_new_user_touches_no_key_of_another_and_a_watcher_far_behind_gets_no_changes()
    {
        using var fixture = new StoreFixture();
        var (time, first) = (DateTimeOffset.UnixEpoch, fixture.Store.Access.Current.Version);
        for (var i = 0; i < 100; i++)
        {
            var key = new ApiKey($"{i:x2}".PadRight(64, '0'), $"u{i}", time, time);
            fixture.Put(new User(key.User, UserRole.Pin, time).ToPin(), key.ToPin());
            Assert.Equal([key], fixture.Store.Access.Current.ListKeysChangedAfter(first + i));
        }

        Assert.Null(fixture.Store.Access.Current.ListKeysChangedAfter(first));
        Assert.All(["", "01", new string('0', 64), new string('f', 16)], id => Assert.Null(fixture.Store.Access.Current.FindKey(id)));
    }

    [Fact]
    public void Users_and_keys_survive_replication_and_grant_nothing_with_a_damaged_number()
    {
        var random = new Random(1);
        for (var i = 0; i < 200; i++)
        {
            var time = DateTimeOffset.FromUnixTimeMilliseconds(random.NextInt64(1, 1L << 44));
            var user = new User($"u{i}", (UserRole)random.Next(1, 4), time)
            {
                MaxPins = random.NextInt64(),
                MaxBytes = random.NextInt64(),
                MaxReplication = random.Next(),
                MaxRequestsPerSecond = random.Next(),
                FetchTimeout = TimeSpan.FromSeconds(random.Next()),
            };
            var key = new ApiKey(random.GetHexString(64), user.Name, time, time) { Label = "ü", Expires = i % 2 == 0 ? null : time };
            Assert.Equal(user, AccessRecordCodec.ReadUser(PinProtobuf.Parse(PinProtobuf.ToBytes(user.ToPin()))));
            Assert.Equal(key, AccessRecordCodec.ReadKey(PinProtobuf.Parse(PinProtobuf.ToBytes(key.ToPin()))));

            var options = user.ToPin().Options;
            var field = options.Metadata!.Keys.ElementAt(random.Next(options.Metadata.Count));
            var damaged = Metadata.From([.. options.Metadata, new(field, random.GetItems(["", "-1", "x", new string('9', 30)], 1)[0])]);
            Assert.Null(AccessRecordCodec.ReadUser(user.ToPin() with { Options = options with { Metadata = damaged } }));
        }
    }

    private static void Change(PinStore store, Random random)
    {
        using var transaction = store.Begin();
        for (var i = 0; i < 3; i++)
        {
            var (name, created) = ($"u{random.Next(3)}", DateTimeOffset.FromUnixTimeSeconds(random.Next(1, 3)));
            var record = random.Next(7) switch
            {
                0 => AccessRecordCodec.CreateClosingPin(),
                1 or 2 => new User(name, (UserRole)random.Next(1, 4), created).ToPin(),
                _ => new ApiKey(new((char)('a' + random.Next(6)), 64), name, created, created).ToPin(),
            };
            if (random.Next(4) == 0)
                transaction.Remove(record.Cid);
            else
                transaction.Put(record);
        }

        transaction.Commit(Durability.Buffered);
    }
}
