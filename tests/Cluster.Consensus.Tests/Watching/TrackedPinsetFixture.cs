using Cluster.Consensus.RawMessages;
using Cluster.Consensus.Services;
using Cluster.Model;
using Cluster.Pinset;
using Cluster.Storage;
using Cluster.Tracker;
using Cluster.Tracker.Deletion;
using Cluster.Tracker.Index;
using Cluster.Tracker.Operations;
using Grpc.Core;
using Microsoft.Extensions.Logging.Abstractions;
using V1 = Cluster.Contracts.V1;

namespace Cluster.Consensus.Tests.Watching;

/// <summary>A real pinset and a real tracker, joined by the real watch. Pins are numbers; the IPFS daemon is a set of them.</summary>
internal sealed class TrackedPinsetFixture : IDisposable
{
    private readonly string _folder = Directory.CreateTempSubdirectory("tracked-pinset-").FullName;
    private readonly FakeTimeProvider _timeProvider = new();
    private long _seconds = 1_700_000_000;

    public TrackedPinsetFixture() => State = Open();

    public PinStore State { get; private set; }

    /// <summary>The pins of the IPFS daemon.</summary>
    public SortedSet<int> Ipfs { get; } = [];

    /// <summary>Every unpin that the IPFS daemon received, also of what was pinned again afterwards.</summary>
    public List<int> Unpinned { get; } = [];

    /// <summary>Number of changes that trackers have received.</summary>
    public int Received { get; private set; }

    /// <summary>The pins that are written as not allocated to this peer.</summary>
    public HashSet<int> Remote { get; } = [];

    public string GetPath(string name) => Path.Combine(_folder, name);

    public Pin CreatePin(int number)
    {
        var factors = Remote.Contains(number) ? TestPeer.Factors(1, 1) : TestPeer.Factors(-1, -1);
        return TestPeer.Request(number, factors) with { Timestamp = GoTime.FromUnix(++_seconds) };
    }

    public void Put(params IEnumerable<int> numbers)
    {
        using var transaction = State.Begin();
        foreach (var number in numbers)
            transaction.Put(CreatePin(number));
        transaction.Commit(Durability.Buffered);
    }

    public void Remove(params IEnumerable<int> numbers)
    {
        foreach (var number in numbers)
        {
            using var transaction = State.Begin();
            Assert.True(transaction.Remove(TestPeer.Cid(number)));
            transaction.Commit(Durability.Buffered);
        }
    }

    public void BackUp(string name) => Restart(() =>
    {
        Directory.CreateDirectory(GetPath(name + ".backup"));
        foreach (var file in new DirectoryInfo(GetPath(name)).GetFiles())
            file.CopyTo(Path.Combine(GetPath(name + ".backup"), file.Name));
    });

    public void Restore(string name) => Restart(() =>
    {
        Directory.Delete(GetPath(name), recursive: true);
        Directory.Move(GetPath(name + ".backup"), GetPath(name));
    });

    public void Lose(string name) => Restart(() => Directory.Delete(GetPath(name), recursive: true));

    /// <summary>Starts the tracker, and stops it when it has caught up and is idle.</summary>
    /// <param name="peerCaughtUp">Completes when the pinset has caught up with the cluster.</param>
    /// <param name="isIpfsUp">False leaves all operations queued.</param>
    /// <param name="maxMessages">Messages after which it stops anyway.</param>
    public async Task TrackAsync(Task? peerCaughtUp = null, bool isIpfsUp = true, int maxMessages = int.MaxValue)
    {
        var logger = NullLogger.Instance;
        var options = new TrackerOptions { BurstStartInterval = TimeSpan.Zero };
        using var tracker = new PinTracker(PinIndex.OpenOrRebuild(GetPath("tracker"), logger), options, _timeProvider, logger);
        using var stop = new CancellationTokenSource(TimeSpan.FromMinutes(2));
        var sink = new RecordingSink();
        if (isIpfsUp)
            tracker.Connect(sink);
        var (messages, isDone) = (0, false);
        var writer = new FakeWriter(response =>
        {
            Received += response.Changes.Count;
            tracker.Changes.Apply(response, first: messages++ == 0, TestPeer.Self.Bytes);
            do
            {
                while (sink.Commands.TryDequeue(out var command))
                    tracker.Report([Execute(command)]);
            }
            while (PassChecks(tracker) > 0);
            isDone = !response.CatchingUp || messages == maxMessages;
            if (isDone)
                throw new OperationCanceledException();
        });
        var request = tracker.Changes.CreateWatchRequest(TestPeer.Self.Bytes);
        using var watch = new StateWatch(
            State, _ => peerCaughtUp ?? Task.CompletedTask, request, writer, _timeProvider, logger);
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => watch.RunAsync(stop.Token));
        Assert.True(isDone, "the tracker did not catch up");
        State.Unpins.Confirm(tracker.Position.Confirmed);
    }

    public void Dispose()
    {
        State.Database.Dispose();
        Directory.Delete(_folder, recursive: true);
    }

    /// <summary>Lets the checks of removed items pass without a look at the pinset, so that a wrong mark shows as an unpin.</summary>
    private static int PassChecks(PinTracker tracker)
    {
        var lane = tracker.Read(core => core.Deletions.Removals)!;
        var findings = new Findings(new Dictionary<Ipld.Cid, PinsetEntry>()) { Round = new([], HasMajority: true) };
        tracker.EnqueueWaiting(lane, after: null);
        return tracker.Apply((core, now) => core.Deletions.Conclude(core.Deletions.Begin(lane, now), findings, now));
    }

    private RequestResult Execute(TrackerCommand command)
    {
        if (command is StartPin pin)
            Ipfs.Add(BitConverter.ToInt32(pin.Pin.Cid.Bytes[4..]));
        if (command is StartUnpin unpin)
        {
            Unpinned.Add(BitConverter.ToInt32(unpin.Cid.Bytes[4..]));
            Ipfs.Remove(Unpinned[^1]);
        }

        var isPinned = command is StartCheck check && Ipfs.Contains(BitConverter.ToInt32(check.Cid.Bytes[4..]));
        return new RequestResult(command.Id, null, default, isPinned ? IpfsPinStatus.Recursive : IpfsPinStatus.Unpinned);
    }

    private void Restart(Action meanwhile)
    {
        State.Database.Dispose();
        meanwhile();
        State = Open();
    }

    private PinStore Open() => PinStore.Open(
        Database.Open(GetPath("consensus"), new DatabaseOptions { Format = PinStore.Format }),
        new PinStoreOptions { MaxRemovals = 2, MaxPendingRemovals = 20 });

    private sealed class RecordingSink : IRequestSink
    {
        public Queue<TrackerCommand> Commands { get; } = [];

        public void Send(TrackerCommand action) => Commands.Enqueue(action);
    }

    private sealed class FakeWriter(Action<V1.StateWatchResponse> receive) : IServerStreamWriter<RawMessage>
    {
        public WriteOptions? WriteOptions { get; set; }

        public Task WriteAsync(RawMessage message) => WriteAsync(message, CancellationToken.None);

        public Task WriteAsync(RawMessage message, CancellationToken cancellationToken)
        {
            receive(V1.StateWatchResponse.Parser.ParseFrom(message.Span));
            return Task.CompletedTask;
        }
    }
}
