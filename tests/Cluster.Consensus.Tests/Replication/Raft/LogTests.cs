using Cluster.Consensus.RaftReplication;
using Cluster.Consensus.Replication;
using Cluster.Pinset;
using Cluster.Pinset.RaftStore;
using Cluster.Storage;
using DotNext.IO.Log;
using DotNext.Net.Cluster.Consensus.Raft;
using DotNext.Net.Cluster.Consensus.Raft.StateMachine;

namespace Cluster.Consensus.Tests.RaftReplication;

/// <summary>The log and what it does to the pinset, without other peers.</summary>
public sealed class LogTests : IDisposable
{
    private readonly string _folder = Directory.CreateTempSubdirectory("raft-log-").FullName;

    [Fact]
    public async Task Committed_entries_are_applied_and_are_not_repeated_after_a_restart()
    {
        ulong sequence;
        using (var log = await OpenAsync())
        {
            for (var i = 1; i <= 5; i++)
                log.Entries.Append(1, false, Entry(i));
            log.Entries.Commit(4);
            await log.Entries.WaitForApplyAsync(4, CancellationToken.None);
            Assert.Equal(4UL, log.State.Totals.Count);
            sequence = log.State.Totals.Sequence;
        }

        using (var log = await OpenAsync())
        {
            Assert.Equal((5, 4, 4), (log.Entries.LastIndex, log.Entries.Committed, log.Entries.Applied));
            Assert.Equal(sequence, log.State.Totals.Sequence);
            log.Entries.Commit(5);
            await log.Entries.WaitForApplyAsync(5, CancellationToken.None);
            Assert.True(log.State.Contains(TestPeer.Cid(5)));
        }
    }

    [Fact]
    public async Task An_entry_is_applied_only_when_it_is_committed_and_stored()
    {
        using var log = await OpenAsync();
        log.Entries.Append(1, false, Entry(1));
        await log.Entries.WaitForStoreAsync(1, CancellationToken.None);
        Assert.Equal((0, 0), (log.Entries.Committed, log.Entries.Applied));
        log.Entries.Commit(1);
        await log.Entries.WaitForApplyAsync(1, CancellationToken.None);
        Assert.Equal(1, log.Entries.Committed);
    }

    [Fact]
    public async Task A_write_that_is_repeated_after_a_lost_answer_takes_effect_once()
    {
        using var log = await OpenAsync();
        log.Entries.Append(1, false, Entry(1));
        log.Entries.Append(1, false, RaftEntry.Join(TestPeer.Id(1), new RaftWriteId(1, 3), [RaftEntry.Encode(StateOperation.Remove(TestPeer.Cid(1)))]));
        log.Entries.Commit(2);
        await log.Entries.WaitForApplyAsync(2, CancellationToken.None);
        log.Entries.Append(1, false, Entry(1));
        log.Entries.Commit(3);
        await log.Entries.WaitForApplyAsync(3, CancellationToken.None);
        Assert.False(log.State.Contains(TestPeer.Cid(1)));
    }

    [Fact]
    public async Task Entries_of_another_leader_replace_the_end_of_the_log_for_good()
    {
        using (var log = await OpenAsync())
        {
            for (var i = 1; i <= 6; i++)
                log.Entries.Append(1, false, Entry(i));
            await log.Entries.WaitForStoreAsync(6, CancellationToken.None);
            log.Entries.Commit(2);
            var replacement = Entry(13);
            log.Entries.Replace([new RaftLogEntry(new RaftEntryHeader(3, 2, replacement.Length, false), replacement)]);
            await log.Entries.WaitForStoreAsync(3, CancellationToken.None);
            Assert.Throws<InvalidOperationException>(() => log.Entries.Replace([new RaftLogEntry(new RaftEntryHeader(2, 2,
                replacement.Length, false), replacement)]));
        }

        using (var log = await OpenAsync())
        {
            Assert.Equal([1L, 1, 2], log.Entries.Read(1, log.Entries.LastIndex, withPayloads: true).Select(static entry => entry.Term));
            log.Entries.Commit(3);
            await log.Entries.WaitForApplyAsync(3, CancellationToken.None);
            Assert.True(log.State.Contains(TestPeer.Cid(13)) && !log.State.Contains(TestPeer.Cid(3)));
        }
    }

    [Fact]
    public async Task A_long_log_forgets_its_beginning_and_reads_the_rest_from_disk()
    {
        for (var start = 0; start < 2; start++)
        {
            using var log = await OpenAsync(new RaftTrimming(TrailingEntries: 10, ThresholdEntries: 5));
            for (var i = 0; i < 100; i++)
            {
                var index = log.Entries.Append(7, false, Entry((start * 100) + i));
                log.Entries.Commit(index);
                await log.Entries.WaitForApplyAsync(index, CancellationToken.None);
            }

            var last = log.Entries.LastIndex;
            Assert.Equal((start + 1) * 100, last);
            Assert.InRange(last - log.Entries.StartIndex, 10, 15);
            Assert.True(Assert.Single(log.Entries.Read(1, last, withPayloads: true)).IsSnapshot);
        }

        using var reopened = await OpenAsync();
        var entries = reopened.Entries.Read(reopened.Entries.StartIndex + 1, 200, withPayloads: true, new RaftLogLimits(4, 1 << 20));
        Assert.Equal(4, entries.Length);
        Assert.All(entries, static entry => Assert.Equal(entry.Header.PayloadBytes,
            RaftEntry.Parse(entry.Payload.Span) is null ? 0 : entry.Payload.Length));
        Assert.Single(reopened.Entries.Read(reopened.Entries.StartIndex + 1, 200, withPayloads: true, new RaftLogLimits(4, 1)));
    }

    [Fact]
    public async Task A_leader_adds_no_entry_in_the_name_of_the_next_one()
    {
        using var log = await OpenAsync();
        await using var library = new RaftLog(log.Votes, log.Entries, log.Machine, new RaftLogLimits(64, 1 << 20));
        IAuditTrail<IRaftLogEntry> trail = library;
        await trail.AppendAsync(new EmptyLogEntry { Term = 2 }, CancellationToken.None);
        Assert.Equal(2, await trail.AppendAsync(new BinaryLogEntry { Term = 2, Content = Entry(1) }, CancellationToken.None));
        await Assert.ThrowsAsync<RaftTermException>(async () => await trail.AppendAsync(new BinaryLogEntry { Term = 3, Content = Entry(2) }, CancellationToken.None));
        Assert.Equal(2, log.Entries.LastIndex);
    }

    [Theory]
    [InlineData(1, 2, false)]
    [InlineData(1, 7, true)]
    [InlineData(2, 2, true)]
    public async Task A_follower_notices_that_a_committed_entry_differs_from_the_leaders(long term, int pin, bool forks)
    {
        using var log = await OpenAsync();
        await using var library = new RaftLog(log.Votes, log.Entries, log.Machine, new RaftLogLimits(64, 1 << 20));
        await SendAsync(library, 1, 1, 1, 2);
        log.Entries.Commit(2);

        var error = await Record.ExceptionAsync(() => SendAsync(library, 2, term, pin, 8));
        Assert.Equal((forks, forks, forks ? 2 : 3), (error is RaftForkException, log.Machine.HasForked, log.Entries.LastIndex));
    }

    [Fact]
    public async Task An_uncommitted_entry_gives_way_to_another_one_of_the_same_term()
    {
        using var log = await OpenAsync();
        await using var library = new RaftLog(log.Votes, log.Entries, log.Machine, new RaftLogLimits(64, 1 << 20));
        await SendAsync(library, 1, 1, 1, 2);
        await SendAsync(library, 2, 1, 7);
        log.Entries.Commit(2);
        await log.Entries.WaitForApplyAsync(2, CancellationToken.None);
        Assert.True(log.State.Contains(TestPeer.Cid(7)) && !log.State.Contains(TestPeer.Cid(2)));
    }

    [Fact]
    public async Task The_newest_marks_of_terms_outlast_their_entries_and_a_restart()
    {
        const int terms = RaftTermMarks.MaxCount + 2;
        RaftLogPoint third;
        using (var log = await OpenAsync())
        {
            for (var term = 1; term <= terms; term++)
                log.Entries.AppendMark(term);
            log.Entries.Commit(terms);
            await log.Entries.WaitForApplyAsync(terms, CancellationToken.None);
            third = log.Entries.GetPoint(3);
        }

        using var reopened = await OpenAsync();
        Assert.True(third.Mark > 0 && reopened.Entries.StartIndex > 3);
        Assert.Equal(new RaftLogPoint(3, null, third.Mark), reopened.Entries.GetPoint(3));
        Assert.Equal(new RaftLogPoint(2, null, null), reopened.Entries.GetPoint(2));
        Assert.True(reopened.Entries.ConflictsWith(third with { Mark = third.Mark ^ 1 }));
        Assert.False(reopened.Entries.ConflictsWith(new RaftLogPoint(terms + 1, 1, 1)));
        Assert.Equal(RaftIdentity.None, reopened.Machine.Identity);
    }

    [Fact]
    public async Task A_log_of_an_earlier_version_is_continued()
    {
        var folder = Path.Combine(_folder, "log");
        var options = new WriteAheadLog.Options { Location = folder, ChunkSize = 1 << 20, HashAlgorithm = WriteAheadLog.IntegrityHashAlgorithm.Crc32 };
        await using (var old = new WriteAheadLog(options, IStateMachine.CreateNoOp(1000)))
        {
            IPersistentState state = old;
            await state.UpdateTermAsync(3, resetLastVote: true, CancellationToken.None);
            for (var i = 1; i <= 50; i++)
                await old.AppendAsync(new BinaryLogEntry { Term = 3, Content = Entry(i) }, CancellationToken.None);
            await old.CommitAsync(40, CancellationToken.None);
        }

        for (var start = 0; start < 2; start++)
        {
            using var log = await OpenAsync();
            await using var library = new RaftLog(log.Votes, log.Entries, log.Machine, new RaftLogLimits(64, 1 << 20));
            Assert.Equal((50, 3, 3), (log.Entries.LastIndex, log.Entries.TermOf(50), ((IPersistentState)library).Term));
            log.Entries.Commit(50);
            await log.Entries.WaitForApplyAsync(50, CancellationToken.None);
            Assert.Equal(50UL, log.State.Totals.Count);
        }

        // The earlier version must not go on without the log. The format of the database keeps it out.
        var earlier = new DatabaseOptions { Format = new(PinStore.Format.Name, 1) };
        var refusal = Assert.Throws<StorageException>(() => Database.Open(Path.Combine(_folder, "state"), earlier));
        Assert.Equal(StorageErrorKind.UnknownFormat, refusal.Kind);
        Assert.Equal(["votes"], Directory.GetFileSystemEntries(folder).Select(Path.GetFileName));
    }

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    private static byte[] Entry(int number) => RaftEntry.Join(
        TestPeer.Id(1), new RaftWriteId(1, (ulong)number + 1), [RaftEntry.Encode(StateOperation.Put(TestPeer.Request(number)))]);

    private static async Task SendAsync(IAuditTrail<IRaftLogEntry> follower, long index, long term, params int[] pins)
    {
        BinaryLogEntry[] entries = [.. pins.Select(pin => new BinaryLogEntry { Term = term, Content = Entry(pin) })];
        await follower.AppendAsync(new LogEntryProducer<BinaryLogEntry>(entries), index, skipCommitted: true, CancellationToken.None);
    }

    private async Task<OpenLog> OpenAsync(RaftTrimming? trimming = null)
    {
        var database = Database.Open(Path.Combine(_folder, "state"), new DatabaseOptions { Format = PinStore.Format });
        var store = PinStore.Open(database);
        var machine = new RaftStateMachine(store, static error => throw error);
        var votes = await ReleasedRaftLog.MoveAsync(Path.Combine(_folder, "log"), database, machine.LogStart, CancellationToken.None);
        var entries = new RaftEntryStore(store, machine, trimming ?? new RaftTrimming(1000, 1000));
        await entries.StartAsync(static (_, _) => default, CancellationToken.None);
        return new OpenLog(database, store, machine, entries, votes);
    }

    private sealed record OpenLog(Database Database, PinStore State, RaftStateMachine Machine, RaftEntryStore Entries, string Votes) : IDisposable
    {
        public void Dispose()
        {
            Entries.Dispose();
            Database.Dispose();
        }
    }
}
