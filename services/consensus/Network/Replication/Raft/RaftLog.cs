using Cluster.Pinset.RaftStore;
using DotNext.IO;
using DotNext.IO.Log;
using DotNext.Net.Cluster.Consensus.Raft;
using DotNext.Net.Cluster.Consensus.Raft.StateMachine;

namespace Cluster.Consensus.RaftReplication;

/// <summary>
/// Gives the Raft library the entries of a <see cref="RaftEntryStore"/>, with what Raft needs beyond the library:
/// <list type="bullet">
/// <item>A follower acknowledges entries when they are on its disk, and keeps those that are there already: a late duplicate of a request would cut off later
/// ones that were acknowledged.</item>
/// <item>A follower that lags gets entries in portions, because the other followers may get no heartbeat during a request. A portion does not count for the commit index.</item>
/// <item>A snapshot is only a notice: the follower fetches the state beside the log, and installs it when it is complete.</item>
/// <item>A leader begins its term with one of the <see cref="RaftTermMarks"/>. A follower whose committed entries differ from the leader's accepts nothing more.</item>
/// </list>
/// The base class stores term and vote; its own log stays empty. It is the base because the library's interface can only be implemented there.
/// </summary>
/// <param name="folder">Folder of term and vote.</param>
/// <param name="entries">The entries.</param>
/// <param name="state">The state.</param>
/// <param name="limits">What a request carries.</param>
internal sealed class RaftLog(string folder, RaftEntryStore entries, RaftStateMachine state, RaftLogLimits limits)
    : WriteAheadLog(new Options { Location = folder }, IStateMachine.CreateNoOp()), IAuditTrail<IRaftLogEntry>
{
    private static readonly TimeSpan PendingDelay = TimeSpan.FromMilliseconds(100);

    private long _ledTerm;

    /// <summary>Called when a follower got a part of what it lacks, and the next portion should follow at once.</summary>
    internal Action? MoreToSend { get; set; }

    internal TimeProvider TimeProvider { get; init; } = TimeProvider.System;

    bool IAuditTrail.IsLogEntryLengthAlwaysPresented => true;

    long IAuditTrail.LastCommittedEntryIndex => entries.Committed;

    long IAuditTrail.LastEntryIndex => entries.LastIndex;

    Task IAuditTrail.InitializeAsync(CancellationToken token) => entries.StartAsync(
        async (entry, cancellationToken) => await ConfigurationStorage!.SaveConfigurationAsync(entry, entry.Header.Index,
            cancellationToken), token);

    ValueTask<long> IAuditTrail.CommitAsync(long endIndex, CancellationToken token)
    {
        ThrowIfForked();
        var before = entries.Committed;
        entries.Commit(endIndex);
        return new(entries.Committed - before);
    }

    ValueTask IAuditTrail.WaitForApplyAsync(CancellationToken token) => entries.WaitForApplyAsync(entries.Applied + 1, token);

    ValueTask IAuditTrail.WaitForApplyAsync(long index, CancellationToken token) => entries.WaitForApplyAsync(index, token);

    /// <summary>Adds an entry as the leader, who sends it to the others while it is stored here.</summary>
    async ValueTask<long> IAuditTrail<IRaftLogEntry>.AppendAsync<TEntry>(TEntry entry, CancellationToken token)
    {
        var payload = entry is BinaryLogEntry binary ? binary.Content : await entry.ToByteArrayAsync(token: token);
        if (payload.Length == 0)
            _ledTerm = entry.Term;

        // The library takes the term of an entry from the log, where the next leader's may be already. Each leader begins with an empty entry of its term.
        else if (_ledTerm != 0 && entry.Term != _ledTerm)
            throw new RaftTermException();

        // Earlier versions would take a mark before the cluster's ID for a change of another cluster's pinset.
        return payload.Length == 0 && state.Identity.ClusterId != 0
            ? entries.AppendMark(entry.Term)
            : entries.Append(entry.Term, entry.IsConfiguration, payload);
    }

    async ValueTask IAuditTrail<IRaftLogEntry>.AppendAsync<TEntry>(
        ILogEntryProducer<TEntry> source, long startIndex, bool skipCommitted, CancellationToken token)
    {
        ThrowIfForked();
        if (source.RemainingCount == 0)
            return;
        if (startIndex + source.RemainingCount <= entries.StartIndex)
            throw new RaftForeignLogException();
        var added = new List<RaftLogEntry>();
        var index = startIndex - 1;
        while (await source.MoveNextAsync())
        {
            index++;
            var entry = source.Current;
            var payload = await entry.ToByteArrayAsync(token: token);
            var received = new RaftLogEntry(new RaftEntryHeader(index, entry.Term, payload.Length, entry.IsConfiguration), payload);
            if (added.Count == 0 && index <= entries.LastIndex && !entries.ConflictsWith(received))
                continue;
            if (index <= entries.Committed)
            {
                state.SetForked();
                throw new RaftForkException();
            }

            added.Add(received);
        }

        if (added.Count > 0)
            entries.Replace(added);
        await entries.WaitForStoreAsync(index, token);
    }

    async ValueTask IAuditTrail<IRaftLogEntry>.AppendAsync<TEntry>(TEntry entry, long startIndex, CancellationToken token)
    {
        if (!entry.IsSnapshot)
            throw new NotSupportedException("only a snapshot replaces the log");
        ThrowIfForked();
        if (!state.Installer.IsReady(startIndex))
        {
            // The leader asks again as soon as it has this answer.
            await Task.Delay(PendingDelay, TimeProvider, token);
            throw new RaftSnapshotPendingException();
        }

        await entries.InstallAsync(startIndex, entry.Term, token);
    }

    async ValueTask<TResult> IAuditTrail<IRaftLogEntry>.ReadAsync<TResult>(
        ILogEntryConsumer<IRaftLogEntry, TResult> reader, long startIndex, long endIndex, CancellationToken token)
    {
        if (startIndex > endIndex)
            return await reader.ReadAsync<RaftLogEntry, RaftLogEntry[]>([], null, token);
        var replicates = typeof(TResult) == typeof(Result<ReplicationStatus>);
        var read = entries.Read(startIndex, endIndex, !reader.LogEntryMetadataOnly, replicates ? limits : null);
        var sendsSnapshot = read[0].IsSnapshot;
        var answer = await reader.ReadAsync<RaftLogEntry, RaftLogEntry[]>(read, sendsSnapshot ? read[0].Header.Index : null, token);
        if (!replicates || answer is not Result<ReplicationStatus> { Value: var status } result)
            return answer;
        var replicated = status.Result is HeartbeatResult.Replicated or HeartbeatResult.ReplicatedWithLeaderTerm;

        // A follower that has what the snapshot stands for refuses it: the answer to the last one was lost. The library would offer it for ever.
        var refused = sendsSnapshot && status.Result == HeartbeatResult.Rejected && result.Term <= ((IPersistentState)this).Term;
        if (!refused && (!replicated || status.LastIndex >= endIndex))
            return answer;

        // The library takes the middle of the indexes that the first peers answer with, which is what a majority has only if none of them has a part.
        MoreToSend?.Invoke();
        return (TResult)(object)new Result<ReplicationStatus> { Term = result.Term, Value = status with { Result = HeartbeatResult.Replicated } };
    }

    private void ThrowIfForked()
    {
        if (state.HasForked)
            throw new RaftForkException();
    }
}

/// <summary>What one request to a follower carries.</summary>
/// <param name="EntriesPerRequest">Entries at most.</param>
/// <param name="BytesPerRequest">Bytes after which no further entry is added.</param>
internal sealed record RaftLogLimits(int EntriesPerRequest, long BytesPerRequest);
