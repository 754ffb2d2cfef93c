using Cluster.Contracts.V1;
using Google.Protobuf;
using Purpose = Cluster.Contracts.V1.CommitRequest.PurposeOneofCase;

namespace Cluster.Consensus.Commits;

/// <summary>The request of a commit, with the copies that its upload is promised. Does no I/O.</summary>
internal sealed class SentUpload
{
    private readonly bool _requiresMinimum;

    /// <param name="request">The commit.</param>
    /// <param name="requiresMinimum">The setting <c>add_requires_minimum</c>.</param>
    /// <exception cref="ClusterException">The request has no pin.</exception>
    public SentUpload(CommitRequest request, bool requiresMinimum)
    {
        Request = request;
        _requiresMinimum = requiresMinimum;
        var first = request.Pin ?? throw new ClusterException(ClusterErrorKind.InvalidArgument, "the commit has no pin");
        Pins = [first, .. request.FurtherRoots.Select(CreatePin)];

        // Only the root of an upload in pieces has a promise of copies.
        if (request is not { Delivery: { Route: { } route } delivery, PurposeCase: not Purpose.Piece })
            return;
        var isLocal = route.IsLocal && request.PurposeCase == Purpose.None;
        var promise = CopyPromise.Create(route.MinCopies, isLocal, delivery.Coverage != Coverage.Part, requiresMinimum, route.SecondCopy);
        Promise = delivery.Coverage == Coverage.Delta ? promise with { CanWait = true } : promise;
    }

    public CommitRequest Request { get; }

    /// <summary>The pins of all roots.</summary>
    public IReadOnlyList<Pin> Pins { get; }

    /// <summary>Null for a piece, and for a commit without blocks.</summary>
    public CopyPromise? Promise { get; }

    /// <summary>The destinations that have all the sent blocks.</summary>
    public IEnumerable<ByteString> Receivers =>
        Request.Delivery.Route.Peers.Except(Request.Delivery.Failed).Except(Request.Delivery.Dropped);

    /// <summary>Returns the terms for one of the <see cref="Pins"/>; see <see cref="AcknowledgementRule.Decide"/>.</summary>
    public AcknowledgementTerms Decide(Pin pin, Pin? recorded, IReadOnlyList<ByteString> draining)
    {
        var delivery = Request.Delivery;
        var sent = new SentRoot(pin, Promise!, delivery.Pinned, [.. Receivers.Except(delivery.Pinned)])
        {
            Dropped = [.. delivery.Dropped.Except(delivery.Stuck)],
            IsDelta = delivery.Coverage == Coverage.Delta,
            SharesBlocks = Request.Sources is not null,
            PromisesRecordedMinimum = Request.PurposeCase == Purpose.Restore && _requiresMinimum,
        };
        return AcknowledgementRule.Decide(sent, recorded, draining);
    }

    private Pin CreatePin(CommitRequest.Types.FurtherRoot root)
    {
        var pin = new Pin(Request.Pin) { Cid = root.Cid };
        if (root.HasName)
            pin.Options.Name = root.Name;
        return pin;
    }
}
