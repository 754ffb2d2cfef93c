using System.Collections.Concurrent;
using Cluster.Contracts;
using Cluster.Contracts.V1;
using Cluster.Tracker.Copies;
using Grpc.Core;
using Ipld;
using Microsoft.Extensions.Logging.Abstractions;
using static Cluster.Tracker.Tests.Operations.OperationTrackerFixture;

namespace Cluster.Tracker.Tests.Service;

public sealed class AnnouncedPieceTests
{
    private static readonly Cid Piece = CidOf(1);
    private static readonly Cid Root = CidOf(2);

    [Theory]
    [InlineData(true, DaemonPin.Unpinned, "this run", false)]
    [InlineData(false, DaemonPin.Unpinned, "this run", true)]
    [InlineData(true, DaemonPin.Recursive, "this run", true)]
    [InlineData(true, DaemonPin.Unpinned, "an earlier run", true)]
    public async Task A_piece_is_read_again_unless_Kubo_has_hashed_it_for_a_pin_of_this_run(
        bool hashesReads, DaemonPin pinBefore, string sender, bool isReadAgain)
    {
        await using var peer = await TrackerFixture.OpenInStillTimeAsync();
        await Eventually.HoldsAsync(
            async () => (await peer.ReportCopiesAsync()).Header.Presence == PeerPresence.Present, "the IPFS daemon's life has begun");
        using var stop = new CancellationTokenSource();
        var connector = new SoundConnector(hashesReads, pinBefore);
        var verifier = new CopyVerifier(peer.Tracker, connector, peer.Time, NullLogger.Instance);
        var verifying = verifier.RunAsync(stop.Token);
        var runs = new UploadRuns(peer.Tracker, verifier, peer.Time, stop.Token);

        await runs.AnnounceAsync(new() { Id = sender }, Piece, default);
        peer.State.Put(FakeState.PinOf(Piece), FakeState.PinOf(Root));
        await Eventually.HoldsAsync(
            () => Task.FromResult(peer.Tracker.View(Piece).Pin?.HasCopy == true && peer.Tracker.View(Root).Pin?.HasCopy == true),
            "both are pinned");
        var sources = new RunSources { Run = new() { Id = "this run" }, Pieces = { Piece.ToByteString() } };
        runs.HashSources(sources);

        Assert.True(await runs.GetProof(Root, sources, start: true)!);
        Assert.Equal(isReadAgain, connector.Verified.Contains(Piece));
        await stop.CancelAsync();
        await verifying.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing | ConfigureAwaitOptions.ContinueOnCapturedContext);
    }

    private sealed class SoundConnector(bool hashesReads, DaemonPin pin) : CallInvoker
    {
        public ConcurrentQueue<Cid> Verified { get; } = new();

        public override AsyncUnaryCall<TResponse> AsyncUnaryCall<TRequest, TResponse>(
            Method<TRequest, TResponse> method, string? host, CallOptions options, TRequest request)
        {
            if (request is VerifyContentRequest verification)
                Verified.Enqueue(verification.Cid.ToCid());
            object response = request switch
            {
                DescribeStoreRequest => new DescribeStoreResponse { HashesReads = hashesReads },
                PinStatusRequest => new PinStatusResponse { Pin = pin },
                _ => new VerifyContentResponse(),
            };
            return new(Task.FromResult((TResponse)response), Task.FromResult(Metadata.Empty), () => default, () => [], () => { });
        }

        public override TResponse BlockingUnaryCall<TRequest, TResponse>(
            Method<TRequest, TResponse> method, string? host, CallOptions options, TRequest request) => throw new NotSupportedException();

        public override AsyncServerStreamingCall<TResponse> AsyncServerStreamingCall<TRequest, TResponse>(
            Method<TRequest, TResponse> method, string? host, CallOptions options, TRequest request) => throw new NotSupportedException();

        public override AsyncClientStreamingCall<TRequest, TResponse> AsyncClientStreamingCall<TRequest, TResponse>(
            Method<TRequest, TResponse> method, string? host, CallOptions options) => throw new NotSupportedException();

        public override AsyncDuplexStreamingCall<TRequest, TResponse> AsyncDuplexStreamingCall<TRequest, TResponse>(
            Method<TRequest, TResponse> method, string? host, CallOptions options) => throw new NotSupportedException();
    }
}
