using Cluster.Consensus.Copies;
using Cluster.Consensus.PeerCalls;
using Cluster.Consensus.Replication;
using Cluster.Contracts;
using Cluster.Hosting.Workers;
using Cluster.Model;
using Google.Protobuf;
using Ipld;
using Libp2p;
using V1 = Cluster.Contracts.V1;

namespace Cluster.Consensus.Deltas;

/// <summary>
/// Has the holders hash the base and the pieces of an upload while its client is still at work. This only saves time: a holder that
/// misses the request hashes the whole root at the end. Thread-safe.
/// </summary>
internal sealed class SourceHasher(IConsensus consensus, IPeerCalls calls, TimeProvider timeProvider)
{
    private const int MaxIdLength = 128;

    private static readonly TimeSpan CallTimeout = TimeSpan.FromSeconds(2);
    private static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(50);

    /// <summary>The gateway gives the whole commit a minute.</summary>
    private static readonly TimeSpan MaxWait = TimeSpan.FromSeconds(20);

    /// <summary>Tells each holder about the sources of a plan that it has.</summary>
    /// <exception cref="ClusterException">The ID of the run is too long.</exception>
    public async Task StartAsync(V1.UploadRun run, V1.DeltaPlan plan, CancellationToken cancellationToken)
    {
        Validate(run);
        var pins = plan.Pieces.Append(plan.Base).Where(static source => !source.IsEmpty)
            .Select(source => consensus.State.Find(source.ToCid())).OfType<Pin>().ToList();
        var peers = await ListConnectedAsync(cancellationToken);
        await Task.WhenAll(peers.Select(async peer =>
        {
            var held = pins.Where(pin => !pin.IsRemoteFor(peer)).Select(static pin => pin.Cid.ToByteString()).ToList();
            if (held.Count == 0)
                return;
            var heldBase = held.Remove(plan.Base) ? plan.Base : ByteString.Empty;
            await AskAsync(peer, new() { Run = run, Base = heldBase, Pieces = { held } }, cancellationToken);
        }));
    }

    /// <summary>Tells the peers of a piece that the run is about to complete it, so that their pins may count as its hash.</summary>
    /// <exception cref="ClusterException">The ID of the run is too long.</exception>
    public async Task AnnounceAsync(V1.UploadRun run, Pin piece, CancellationToken cancellationToken)
    {
        Validate(run);
        var sources = new V1.RunSources { Run = run, AnnouncedPiece = piece.Cid.ToByteString() };
        var peers = (await ListConnectedAsync(cancellationToken)).Where(peer => !piece.IsRemoteFor(peer));
        await Task.WhenAll(peers.Select(peer => AskAsync(peer, sources, cancellationToken)));
    }

    /// <summary>Returns whether all of the peers that hold a base have found it whole. It waits a while for running hashes.</summary>
    public async Task<bool> IsBaseSoundAsync(V1.UploadRun run, Cid cid, IEnumerable<PeerId> peers, CancellationToken cancellationToken)
    {
        var (pin, startedAt) = (consensus.State.Find(cid), timeProvider.GetTimestamp());
        var sources = new V1.RunSources { Run = run, Base = cid.ToByteString() };
        var results = await Task.WhenAll(peers.Where(peer => pin?.IsRemoteFor(peer) == false).Select(async peer =>
        {
            while (true)
            {
                var response = await AskAsync(peer, sources, cancellationToken);
                if (response is not { Remaining: > 0 } || timeProvider.GetElapsedTime(startedAt) >= MaxWait)
                    return response is { Proven: true };
                await Task.Delay(PollInterval, timeProvider, cancellationToken);
            }
        }));
        return results.Length > 0 && !results.Contains(false);
    }

    private static void Validate(V1.UploadRun run)
    {
        if (run.Id.Length > MaxIdLength)
            throw new ClusterException(ClusterErrorKind.InvalidArgument, $"run: expected at most {MaxIdLength} characters");
    }

    private async Task<IEnumerable<PeerId>> ListConnectedAsync(CancellationToken cancellationToken) =>
        (await consensus.PeersAsync(cancellationToken)).Where(peer => peer == calls.LocalPeer || calls.IsConnected(peer));

    /// <returns>Null if the peer does not respond in time.</returns>
    private async Task<V1.ScrubResponse?> AskAsync(PeerId peer, V1.RunSources sources, CancellationToken cancellationToken)
    {
        using var deadline = new Deadline(CallTimeout, timeProvider, cancellationToken);
        try
        {
            return (await calls.CallAsync(peer, ScrubHandler.Method, new V1.ScrubRequest { Sources = sources }, deadline.Token)).Value;
        }
        catch (OperationCanceledException) when (!cancellationToken.IsCancellationRequested)
        {
            return null;
        }
    }
}
