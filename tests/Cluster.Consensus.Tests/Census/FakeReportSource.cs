using System.Collections.Concurrent;
using System.Runtime.CompilerServices;
using Cluster.Consensus.Census;
using Cluster.Contracts;
using Libp2p;
using V1 = Cluster.Contracts.V1;

namespace Cluster.Consensus.Tests.Census;

/// <summary>Prepared reports. A peer without one is unreachable.</summary>
internal sealed class FakeReportSource : ICopyReportSource
{
    private readonly Dictionary<PeerId, List<V1.ReportCopiesResponse>> _reports = [];

    /// <summary>The requests so far.</summary>
    public ConcurrentQueue<V1.ReportCopiesRequest> Requests { get; } = [];

    /// <summary>The errors that peers give in place of their reports.</summary>
    public Dictionary<PeerId, Exception> Errors { get; } = [];

    public Func<Task> BeforeEach { get; set; } = static () => Task.CompletedTask;

    /// <summary>Prepares a report with a page for each exception, and returns its pages for changes.</summary>
    public List<V1.ReportCopiesResponse> Set(int peer, params (int Cid, CopyState State)[] copies) => _reports[TestPeer.Id(peer)] =
    [
        new() { Header = new() { Presence = PeerPresence.Present, IpfsPeerId = $"ipfs{peer}" } },
        .. copies.Select(copy => new V1.ReportCopiesResponse
        {
            Copies = { new V1.ReportedCopy { Cid = TestPeer.Cid(copy.Cid).ToByteString(), State = copy.State } },
        }),
        new() { Complete = true },
    ];

    public async IAsyncEnumerable<V1.ReportCopiesResponse> ReadAsync(
        PeerId peer, V1.ReportCopiesRequest request, [EnumeratorCancellation] CancellationToken cancellationToken)
    {
        Requests.Enqueue(request);
        await BeforeEach();
        if (Errors.TryGetValue(peer, out var error))
            throw error;
        foreach (var page in _reports.GetValueOrDefault(peer) ?? throw new ClusterException(ClusterErrorKind.Unavailable, "down"))
            yield return page;
    }
}
