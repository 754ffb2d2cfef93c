using Cluster.Tracker.Operations;

namespace Cluster.Tracker.Tests.Operations;

/// <summary>Pins of other peers beyond the rate at which each is checked.</summary>
public sealed class OmissionTests
{
    private readonly OperationTrackerFixture _peer = new();

    public OmissionTests()
    {
        for (var i = 0; i < OmittedPins.MaxSingleRequests; i++)
        {
            _peer.Track(0, here: false);
            _peer.Complete(0);
        }

        _peer.Track(1, here: false);
    }

    [Fact]
    public void A_pin_that_the_search_did_not_find_costs_no_row_and_no_request()
    {
        Assert.NotNull(_peer.Tracker.Omitted.BeginSearch());
        _peer.Tracker.Omitted.TryCompleteSearch();
        _peer.Untrack(1, wasRemote: true);
        Assert.Empty(_peer.Requests);
        Assert.Empty(_peer.Index.Rows);
    }

    [Fact]
    public void A_pin_that_came_during_the_search_is_unpinned_in_any_case()
    {
        _peer.Tracker.Omitted.BeginSearch();
        _peer.Track(2, here: false);
        _peer.Tracker.Omitted.TryCompleteSearch();
        _peer.Untrack(2, wasRemote: true);
        Assert.IsType<StartUnpin>(Assert.Single(_peer.Requests).Value);
    }

    [Fact]
    public void A_copy_that_moves_away_is_retained()
    {
        _peer.Track(2);
        _peer.Complete(2);
        _peer.Track(2, here: false);
        Assert.Equal(TrackedPinState.Retained, _peer.State(2));
    }

    [Fact]
    public void An_unchecked_version_stays_for_its_remote_update()
    {
        _peer.Update(1, 2, here: false);
        _peer.Complete(2);
        _peer.Track(2, here: false);
        _peer.Untrack(1, wasRemote: true);
        Assert.Equal(TrackedPinState.Deferred, _peer.State(1));
    }
}
