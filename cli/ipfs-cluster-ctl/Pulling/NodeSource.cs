using Cluster.Contracts;
using Cluster.Contracts.Api.V1;
using Cluster.RestClient;
using Google.Protobuf;
using Ipld;

namespace Cluster.Ctl.Pulling;

/// <summary>Streams the responses of <c>ReadNodes</c>.</summary>
internal delegate IAsyncEnumerable<ReadNodesResponse> NodeCall(ReadNodesRequest request, CancellationToken cancellationToken);

/// <summary>Reads blocks of one pin in large requests, verifies them, and continues after an outage. Not thread-safe.</summary>
internal sealed class NodeSource(NodeCall call, Cid pin, TimeProvider timeProvider)
{
    /// <summary>The deepest block that can be requested.</summary>
    public const int MaxDepth = 2048;

    /// <summary>With the route to one more block, a request stays below the peer's limit of 8,192.</summary>
    private const int MaxNodes = 4096;

    public Cid Pin => pin;

    /// <summary>The bytes of the blocks and outlines so far.</summary>
    public long ReceivedBytes { get; private set; }

    /// <summary>Is called when a request has broken off and will be repeated.</summary>
    public Action? OnOutage { get; init; }

    /// <summary>Passes on each wanted block with its position in the list, in any order.</summary>
    /// <exception cref="InvalidDataException">The peer has sent something else.</exception>
    public async Task ReadAsync(
        IReadOnlyList<NodeRoute> wanted, NodeForm form, Action<int, ContentNode> onNode, CancellationToken cancellationToken)
    {
        var positions = Enumerable.Range(0, wanted.Count).ToLookup(position => wanted[position].Cid);
        var open = new Queue<NodeRoute>(positions.Select(group => wanted[group.First()]));
        while (open.Count > 0)
        {
            Dictionary<Cid, NodeRoute> unanswered = [];
            HashSet<NodeRoute> passed = [];
            while (unanswered.Count + passed.Count < MaxNodes && open.TryDequeue(out var route))
            {
                unanswered.Add(route.Cid, route);
                AddParents(route, passed);
            }

            await OutlastOutagesAsync(unanswered, form, Deliver, cancellationToken);
        }

        void Deliver(Cid cid, ContentNode node)
        {
            foreach (var position in positions[cid])
                onNode(position, node);
        }
    }

    private static void AddParents(NodeRoute route, HashSet<NodeRoute> passed)
    {
        if (route.Depth > MaxDepth)
            throw new InvalidDataException($"the folder has more than {MaxDepth} levels of blocks");
        var above = route.Parent;
        while (above is not null && passed.Add(above))
            above = above.Parent;
    }

    private async Task OutlastOutagesAsync(
        Dictionary<Cid, NodeRoute> unanswered, NodeForm form, Action<Cid, ContentNode> deliver, CancellationToken cancellationToken)
    {
        for (Outage? outage = null; unanswered.Count > 0;)
        {
            var countBefore = unanswered.Count;
            try
            {
                await RequestAsync(unanswered, form, deliver, cancellationToken);
            }
            catch (ClusterApiException error) when (ReceivedBytes > 0 && Outage.Explains(error))
            {
                if (outage is null || unanswered.Count < countBefore)
                {
                    outage = new(timeProvider);
                    OnOutage?.Invoke();
                }

                await Task.Delay(outage.GetPause(error), timeProvider, cancellationToken);
            }
        }
    }

    private async Task RequestAsync(
        Dictionary<Cid, NodeRoute> unanswered, NodeForm form, Action<Cid, ContentNode> deliver, CancellationToken cancellationToken)
    {
        HashSet<NodeRoute> passed = [];
        foreach (var route in unanswered.Values)
            AddParents(route, passed);
        var nodes = passed.Select(static route => (Route: route, Form: NodeForm.Passed))
            .Concat(unanswered.Values.Select(route => (Route: route, Form: form))).OrderBy(static node => node.Route.Depth).ToList();
        var request = new ReadNodesRequest { Cid = $"{pin}" };
        foreach (var node in nodes)
            request.Nodes.Add(new WantedNode { Cid = UnsafeByteOperations.UnsafeWrap(node.Route.Cid.Memory), Form = node.Form });
        await foreach (var response in call(request, cancellationToken))
        {
            foreach (var node in response.Nodes)
            {
                var cid = nodes.ElementAtOrDefault(node.Index).Route?.Cid ?? default;
                var isWhole = !node.Missing && (form != NodeForm.Outline || node.OmittedSha256.IsEmpty);
                if (!unanswered.Remove(cid) || node.OmittedBytes < 0 || (isWhole && BlockHash.Matches(cid, node.Block.Span) == false))
                    throw new InvalidDataException("the peer has sent a block that does not match its CID");
                ReceivedBytes += node.CalculateSize();
                deliver(cid, node);
            }
        }

        if (unanswered.Count > 0)
            throw new InvalidDataException("the peer has left out some of the requested blocks");
    }
}
