using Cluster.Tracker.Operations;
using Cluster.Tracker.Services;
using static Cluster.Tracker.Tests.Operations.OperationTrackerFixture;

namespace Cluster.Tracker.Tests.Operations;

/// <summary>The IPFS daemon can lose a pin at any time, and then only the row keeps the blocks from a garbage collection.</summary>
public sealed class LostPinTests
{
    private enum Event
    {
        PinHere,
        PinRootHere,
        PinElsewhere,
        PinRootElsewhere,
        Unpin,
        LosePin,
        Compare,
        FindDamage,
        Answer,
        Fail,
    }

    [Fact]
    public void No_short_history_gives_up_the_blocks_of_a_copy_without_the_deletion_rule()
    {
        List<Event[]> histories = [[]];
        for (var length = 1; length <= 4; length++)
        {
            histories = [.. histories.SelectMany(_ => Enum.GetValues<Event>(), (history, next) => (Event[])[.. history, next])];
            histories.ForEach(history => new Life().Play(history));
        }
    }

    [Fact]
    public void No_long_history_gives_up_the_blocks_of_a_copy_without_the_deletion_rule()
    {
        var random = new Random(1);
        for (var count = 0; count < 20_000; count++)
            new Life().Play(random.GetItems(Enum.GetValues<Event>(), 20));
    }

    /// <summary>Begins with a whole copy. No grace ends and no peer confirms a copy, so the rule never lets it go.</summary>
    private sealed class Life
    {
        private readonly OperationTrackerFixture _peer = new(new TrackerOptions { UnpinGrace = TimeSpan.FromHours(1) });
        private IpfsPinStatus _pin;

        public void Play(Event[] history)
        {
            Apply(Event.PinHere);
            Apply(Event.Answer);
            foreach (var (index, next) in history.Index())
            {
                Apply(next);
                var row = _peer.View(1).Pin;
                if (row is null || !KeptRootApiService.KeepsBlocks(row) || KeptRootApiService.KeepsOnlyRoot(row))
                    Assert.Fail($"after {string.Join(", ", history[..(index + 1)])}, the row is {row}");
            }
        }

        private void Apply(Event next)
        {
            switch (next)
            {
                case Event.Unpin:
                    _peer.Untrack(1);
                    break;
                case Event.LosePin:
                    _pin = IpfsPinStatus.Unpinned;
                    break;
                case Event.Compare:
                    _peer.Tracker.Observe(CidOf(1), _pin, _peer.Now, _peer.Now);
                    break;
                case Event.FindDamage:
                    _peer.Tracker.Verified(CidOf(1), new Verification(_peer.Now, "corrupt"), _peer.Now);
                    break;
                case Event.Answer or Event.Fail:
                    _peer.Tick(TimeSpan.FromMinutes(1));
                    foreach (var request in _peer.Requests.Values.ToList())
                        End(request, fails: next == Event.Fail);
                    break;
                default:
                    var isRecursive = next is Event.PinHere or Event.PinElsewhere;
                    _peer.Track(1, here: next is Event.PinHere or Event.PinRootHere, depth: isRecursive ? -1 : 0);
                    break;
            }
        }

        private void End(TrackerCommand request, bool fails)
        {
            Assert.IsNotType<StartUnpin>(request);
            if (fails)
            {
                _peer.Fail(request.Id, "no");
                return;
            }

            if (request is StartPin start && _pin != IpfsPinStatus.Recursive)
                _pin = start.Pin.MaxDepth == 0 ? IpfsPinStatus.Direct : IpfsPinStatus.Recursive;
            _peer.Complete(request.Id, _pin);
        }
    }
}
