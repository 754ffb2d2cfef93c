using Cluster.Model.PinningService;
using Cluster.Storage;
using Cluster.Tracker.Index;
using Cluster.Tracker.Operations;
using Cluster.Tracker.Tests.Operations;
using Google.Protobuf;
using Ipld;

namespace Cluster.Tracker.Tests.Index;

public sealed class PinIndexTests : IDisposable
{
    private readonly string _folder = Directory.CreateTempSubdirectory("tracker-index").FullName;

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    private string Folder => Path.Combine(_folder, "index");

    [Fact]
    public void Rows_read_back_as_they_were_written()
    {
        var random = new Random(1);
        using var index = PinIndex.Open(Folder);
        var rows = Enumerable.Range(0, 500).Select(i => Random(random, i)).ToArray();
        foreach (var row in rows)
            index.Replace(null, row);
        Check();
        index.Commit();
        Check();

        void Check()
        {
            foreach (var row in rows)
            {
                Assert.True(index.TryGet(row.Cid, out var read));
                AssertSame(row, read);
            }
        }
    }

    [Fact]
    public void Pieces_do_not_count_as_content_even_after_a_restart()
    {
        var content = Random(new Random(1), 1).Cid.ToString();
        var mark = new Contracts.V1.PinInfo { Metadata = { [UploadPiece.Key] = "1", [RequestedContent.Key] = content } };
        var piece = Random(new Random(1), 1) with { State = TrackedPinState.PinError, Details = mark.ToByteArray() };
        using (var first = PinIndex.Open(Folder))
        {
            first.Replace(null, piece);
            first.Commit();
            Assert.Equal(0, first.CountContent(piece.State));
        }

        using var index = PinIndex.Open(Folder);
        Assert.Equal((1, 0), (index.Count(piece.State), index.CountContent(piece.State)));
        index.Replace(piece, piece with { Details = default });
        Assert.Equal(1, index.CountContent(piece.State));
    }

    [Fact]
    public void A_damaged_row_is_reported_as_an_error()
    {
        var random = new Random(4);
        for (var i = 0; i < 20; i++)
        {
            var row = Random(random, i);
            var writer = new System.Buffers.ArrayBufferWriter<byte>();
            TrackedPinCodec.Write(row, writer);
            var bytes = writer.WrittenSpan.ToArray();
            // The details have no length: only a cut before them can be noticed.
            var cut = Enumerable.Range(0, bytes.Length - row.Details.Length).Select(length => bytes[..length]);
            byte[][] unknownStates = [[0, .. bytes[1..]], [bytes[0], 0, .. bytes[2..]], [bytes[0], 255, .. bytes[2..]]];
            Assert.All(cut.Concat(unknownStates), damaged => Assert.Contains(
                $"{row.Cid} is damaged", Assert.Throws<InvalidDataException>(() => TrackedPinCodec.Read(row.Cid, damaged)).Message));
        }
    }

    [Fact]
    public void Random_damage_of_a_row_causes_no_other_error()
    {
        var random = new Random(3);
        for (var i = 0; i < 20_000; i++)
        {
            var writer = new System.Buffers.ArrayBufferWriter<byte>();
            TrackedPinCodec.Write(Random(random, i), writer);
            var bytes = writer.WrittenSpan.ToArray();
            for (var flips = random.Next(1, 4); flips > 0; flips--)
                bytes[random.Next(bytes.Length)] = (byte)random.Next(256);
            try
            {
                _ = TrackedPinCodec.Read(OperationTrackerFixture.CidOf(i), bytes.AsSpan(0, random.Next(2) == 0 ? bytes.Length : random.Next(bytes.Length)));
            }
            catch (InvalidDataException)
            {
                // As it should be.
            }
        }
    }

    [Fact]
    public void The_stored_index_behaves_like_the_one_in_memory()
    {
        var random = new Random(2);
        var memory = new InMemoryPinIndex();
        var index = PinIndex.Open(Folder);
        for (var round = 0; round < 3000; round++)
        {
            var number = random.Next(60);
            memory.TryGet(OperationTrackerFixture.CidOf(number), out var before);
            var after = random.Next(4) == 0 ? null : Random(random, number);
            index.TryGet(OperationTrackerFixture.CidOf(number), out var same);
            index.Replace(same, after);
            memory.Replace(before, after);
            var source = OperationTrackerFixture.CidOf(random.Next(6));
            Assert.Equal(memory.GetUpdates(source, 100).Select(p => p.Cid), index.GetUpdates(source, 100).Select(p => p.Cid).Order());
            if (random.Next(10) == 0)
                index.Commit();
            if (random.Next(300) == 0)
            {
                index.Commit();
                index.Dispose();
                index = PinIndex.Open(Folder);
            }

            if (random.Next(30) != 0)
                continue;
            Assert.True(index.NextRetry is null == memory.NextRetry is null || index.NextRetry <= memory.NextRetry || memory.NextRetry is null);
            var now = OperationTrackerFixture.Start + TimeSpan.FromSeconds(random.Next(2000));
            Assert.Equal(memory.DueForRetry(now, 1000).Select(p => p.RetryAt), index.DueForRetry(now, 1000).Select(p => p.RetryAt));
            foreach (var state in Enum.GetValues<TrackedPinState>())
            {
                Assert.Equal(memory.Count(state), index.Count(state));
                Cid? cursor = random.Next(2) == 0 ? null : OperationTrackerFixture.CidOf(random.Next(60));
                Assert.Equal(memory.Page(state, cursor, 10).Select(p => p.Cid), index.Page(state, cursor, 10).Select(p => p.Cid));
            }

            Assert.Equal(memory.Page(null, 1000).Select(p => p.Cid), index.Page(null, 1000).Select(p => p.Cid));
            TrackedPinState[] wanted = [.. Enum.GetValues<TrackedPinState>().Where(_ => random.Next(3) == 0)];
            using var reader = index.Read(wanted);
            Assert.Equal(memory.Rows.Where(r => wanted.Contains(r.State)).Select(r => r.Cid), All(reader));
        }

        index.Dispose();
    }

    [Fact]
    public void A_position_is_stored_with_the_resulting_changes()
    {
        using (var index = PinIndex.Open(Folder))
        {
            index.SetPeer([1, 2]);
            index.Replace(null, Row(1, TrackedPinState.PinQueued));
            index.Commit(new WatchPosition(7, new byte[] { 9 }, 3));
            index.Replace(null, Row(2, TrackedPinState.PinQueued));
        }

        using (var index = PinIndex.Open(Folder))
        {
            Assert.True(index.Position.IsSamePosition(new WatchPosition(7, new byte[] { 9 }, 3)));
            Assert.Equal(1, index.Total);
            Assert.False(index.TryGet(OperationTrackerFixture.CidOf(2), out _));
            index.SetPeer([1, 2]);
            Assert.Equal(7ul, index.Position.Sequence);
            index.SetPeer([1, 3]);
            Assert.True(index.Position.IsSamePosition(WatchPosition.Nothing with { Generation = 3 }));
        }
    }

    [Theory]
    [InlineData("tracker-index 2")]
    [InlineData("tracker-index 2 to 3")]
    public void Rows_of_version_2_keep_every_fact_also_if_their_migration_was_killed(string format)
    {
        var random = new Random(2);
        var rows = Enumerable.Range(0, 3000).Select(i => Random(random, i)).ToArray();
        using (var old = Database.Open(Folder, new DatabaseOptions { Format = new(PinIndex.Format.Name, 2) }))
        {
            foreach (var (i, row) in rows.Index())
            {
                var converted = new System.Buffers.ArrayBufferWriter<byte>();
                TrackedPinCodec.Write(row, converted);
                var isConverted = format.Contains(" to ", StringComparison.Ordinal) && i % 2 == 0;
                var bytes = isConverted ? converted.WrittenSpan : ReleasedRows.Write(row);
                old.Put(IndexKeys.Row(new byte[64], row.Cid), bytes, Durability.Buffered);
            }

            old.Put(IndexKeys.Piece(rows[0].Cid), default, Durability.Buffered);
            old.Put("\0format"u8, System.Text.Encoding.UTF8.GetBytes(format), Durability.Buffered);
        }

        using var index = PinIndex.Open(Folder);
        foreach (var row in rows)
        {
            Assert.True(index.TryGet(row.Cid, out var read));
            AssertSame(row, read);
        }

        Assert.Equal(0, index.CountPieces(static _ => true));
    }

    [Fact]
    public void A_damaged_row_of_version_2_is_migrated_or_reported_as_corruption()
    {
        var random = new Random(5);
        using var old = Database.Open(Folder, new DatabaseOptions { Format = new(PinIndex.Format.Name, 2) });
        var key = IndexKeys.Row(new byte[64], OperationTrackerFixture.CidOf(1)).ToArray();
        var errors = new List<Exception?>();
        for (var i = 0; i < 1000; i++)
        {
            var bytes = ReleasedRows.Write(Random(random, i));
            bytes[random.Next(bytes.Length)] = (byte)random.Next(256);
            old.Put(key, bytes.AsSpan(0, i % 2 == 0 ? bytes.Length : random.Next(bytes.Length)), Durability.Buffered);
            errors.Add(Record.Exception(() => RowMigration.Run(old)));
        }

        var kinds = errors.OfType<Exception>().Select(error => Assert.IsType<StorageException>(error).Kind);
        Assert.Equal([StorageErrorKind.Corruption], kinds.Distinct());
    }

    [Fact]
    public void An_unfinished_update_in_an_index_of_version_1_keeps_its_source()
    {
        var source = OperationTrackerFixture.CidOf(1);
        var update = Row(2, TrackedPinState.PinQueued) with { PinUpdate = source };
        using (var old = Database.Open(Folder, new DatabaseOptions { Format = new(PinIndex.Format.Name, 1) }))
        {
            var row = ReleasedRows.Write(update);
            var counts = new byte[11 * 8];
            counts[(int)update.State * 8] = 1;
            old.Put(IndexKeys.Row(new byte[64], update.Cid), row, Durability.Buffered);
            old.Put(IndexKeys.InState(new byte[64], update.State, update.Cid), default, Durability.Buffered);
            old.Put("mcounts"u8, counts, Durability.Buffered);
        }

        using var index = PinIndex.Open(Folder);
        Assert.Equal(update.Cid, Assert.Single(index.GetUpdates(source, 10)).Cid);
        Assert.Equal(1, index.Total);
    }

    [Fact]
    public void Scrub_queues_and_their_totals_follow_the_rows_across_a_restart()
    {
        var random = new Random(7);
        var model = new InMemoryPinIndex();
        using (var first = PinIndex.Open(Folder))
        {
            for (var i = 0; i < 3000; i++)
            {
                var row = Random(random, random.Next(600));
                model.TryGet(row.Cid, out var before);
                model.Replace(before, i % 9 == 0 ? null : row);
                first.Replace(before, i % 9 == 0 ? null : row);
            }

            first.Commit();
        }

        using var index = PinIndex.Open(Folder);
        foreach (var queue in Enum.GetValues<ScrubQueue>())
        {
            var expected = model.PageScrubQueue(new(queue), 1000);
            var head = index.PageScrubQueue(new(queue), 2);
            var rest = index.PageScrubQueue(ScrubPosition.FromPin(head[^1])!.Value, 1000);
            Assert.Equal(expected.Select(pin => pin.Cid), head.Concat(rest).Select(pin => pin.Cid));
            Assert.Equal((expected.Count, expected.Sum(pin => pin.Size)), (index.Copies.GetCount(queue), index.Copies.GetBytes(queue)));
        }
    }

    [Fact]
    public void The_pins_of_an_index_of_version_1_are_scrubbed()
    {
        var pin = Row(2, TrackedPinState.Pinned);
        using (var old = Database.Open(Folder, new DatabaseOptions { Format = new(PinIndex.Format.Name, 1) }))
        {
            var row = ReleasedRows.Write(pin);
            var counts = new byte[11 * 8];
            counts[(int)pin.State * 8] = 1;
            old.Put(IndexKeys.Row(new byte[64], pin.Cid), row, Durability.Buffered);
            old.Put(IndexKeys.InState(new byte[64], pin.State, pin.Cid), default, Durability.Buffered);
            old.Put("mcounts"u8, counts, Durability.Buffered);
        }

        PinIndex.Open(Folder).Dispose();
        using var index = PinIndex.Open(Folder);
        Assert.Equal(pin.Cid, Assert.Single(index.PageScrubQueue(new(ScrubQueue.Routine), 10)).Cid);
        Assert.Equal(1, index.Copies.Count);
    }

    [Theory]
    [InlineData(false, null)]
    [InlineData(true, 0UL)]
    public void An_index_of_version_1_drops_the_rows_of_other_peers(bool mayBePinned, ulong? uncheckedFrom)
    {
        var pin = Row(2, TrackedPinState.Remote) with { MayBePinned = mayBePinned };
        using (var old = Database.Open(Folder, new DatabaseOptions { Format = new(PinIndex.Format.Name, 1) }))
        {
            var row = ReleasedRows.Write(pin);
            var counts = new byte[11 * 8];
            counts[(int)pin.State * 8] = 1;
            old.Put(IndexKeys.Row(new byte[64], pin.Cid), row, Durability.Buffered);
            old.Put("mcounts"u8, counts, Durability.Buffered);
        }

        using var index = PinIndex.Open(Folder);
        Assert.Empty(index.Page(null, 1));
        Assert.Equal((0, new Omissions(true, uncheckedFrom)), (index.Total, index.Omissions));
    }

    [Fact]
    public void A_reader_sees_the_rows_of_its_beginning()
    {
        using var index = PinIndex.Open(Folder);
        index.Replace(null, Row(1, TrackedPinState.Pinned));
        index.Commit();
        using var reader = index.Read(null);
        index.Replace(null, Row(2, TrackedPinState.Pinned));
        index.Commit();
        Assert.Equal([OperationTrackerFixture.CidOf(1)], All(reader));
    }

    [Fact]
    public void A_locked_configuration_directory_is_rejected_with_an_error()
    {
        using var index = PinIndex.Open(Folder);
        Assert.Equal(StorageErrorKind.LockHeld, Assert.Throws<StorageException>(() => PinIndex.Open(Folder)).Kind);
    }

    private static List<Cid> All(PinIndexReader reader)
    {
        var cids = new List<Cid>();
        while (reader.MoveNext())
            cids.Add(reader.Current.Cid);
        return cids;
    }

    private static TrackedPin Row(int number, TrackedPinState state) => new() { Cid = OperationTrackerFixture.CidOf(number), State = state, Since = OperationTrackerFixture.Start };

    private static TrackedPin Random(Random random, int number)
    {
        var details = new byte[random.Next(40)];
        random.NextBytes(details);
        var state = (TrackedPinState)(random.Next(5) == 0 ? random.Next(11, 13) : random.Next(1, 9));
        return new TrackedPin
        {
            Cid = OperationTrackerFixture.CidOf(number),
            State = state,
            Queueing = state is not (TrackedPinState.PinQueued or TrackedPinState.PinError) || number % 4 == 0 ? default : new()
            {
                Owner = (ulong)random.NextInt64(),
                Source = (uint)random.Next(),
                IsRepair = random.Next(2) == 0,
                IsBetweenSearches = random.Next(2) == 0,
                SearchTime = TimeSpan.FromTicks(random.NextInt64(1L << 40)),
                PausedBytes = random.NextInt64(),
                IsLateHolder = number % 3 == 0,
                IsMoving = number % 5 == 0,
                OtherOwners = [.. Enumerable.Range(1, number % 8).Select(owner => ulong.MaxValue / (ulong)owner)],
            },
            Ancestry = random.Next(2) == 0 ? null : new(OperationTrackerFixture.CidOf(1), OperationTrackerFixture.CidOf(2), 9),
            NeededVersions = [.. Enumerable.Range(random.Next(5), random.Next(3)).Select(OperationTrackerFixture.CidOf)],
            Verification = random.Next(3) == 0 ? new(OperationTrackerFixture.Start.AddSeconds(number), new string('x', random.Next(3))) : null,
            Since = OperationTrackerFixture.Start.AddTicks(random.NextInt64(1L << 40)),
            Attempts = random.Next(300),
            Stage = (SpareStage)(number % 3),
            Route = (Contracts.V1.FetchRoute)(number / 3 % 3),
            Size = random.Next(2) * random.NextInt64(1L << 40),
            CheckedAt = random.Next(2) == 0 ? OperationTrackerFixture.Start.AddSeconds(random.Next(20)) : null,
            IsCheckUrgent = random.Next(2) == 0,
            MayBeLost = number % 3 == 0,
            LacksSpace = number % 5 == 0,
            Priority = random.Next(2) == 0,
            Error = random.Next(3) == 0 ? string.Concat(Enumerable.Repeat("é☃ ", random.Next(1, 400))) : "",
            RetryAt = random.Next(3) == 0 ? OperationTrackerFixture.Start.AddSeconds(random.Next(2000)).AddTicks(number) : null,
            MayBePinned = random.Next(2) == 0,
            Generation = (uint)random.Next(),
            Kind = (PinsetEntryType)random.Next(1, 5),
            MaxDepth = random.Next(-1, 3),
            PinUpdate = random.Next(3) == 0 ? OperationTrackerFixture.CidOf(random.Next()) : null,
            Created = OperationTrackerFixture.Start.AddTicks(random.NextInt64(1L << 40)),
            Details = details,
        };
    }

    private static void AssertSame(TrackedPin expected, TrackedPin actual)
    {
        Assert.Equal(expected.Details.ToArray(), actual.Details.ToArray());
        Assert.Equal(expected.NeededVersions, actual.NeededVersions);
        Assert.Equal(expected.Queueing.OtherOwners, actual.Queueing.OtherOwners);
        Assert.Equal(WithoutLists(expected), WithoutLists(actual));

        static TrackedPin WithoutLists(TrackedPin pin) =>
            pin with { Details = default, NeededVersions = [], Queueing = pin.Queueing with { OtherOwners = [] } };
    }
}
