using System.Collections.Concurrent;
using Cluster.Consensus.PeerRpc;
using Cluster.Model;
using GoRpc;
using GoRpc.Msgpack;
using Ipld;
using Libp2p;

namespace Cluster.Consensus.Tests.PeerRpc;

/// <summary>A peer that behaves as v1.1.6: it lists pins in the order of its datastore and has no sorted list.</summary>
internal sealed class GoPeer : IAsyncDisposable
{
    private readonly Libp2pHost _host;

    private GoPeer(Libp2pHost host) => _host = host;

    public PeerId Id => _host.Id;

    public IReadOnlyList<Multiaddr> Addresses => _host.ListenAddresses;

    /// <summary>Methods called so far.</summary>
    public ConcurrentQueue<string> Asked { get; } = new();

    /// <param name="cids">The pins it lists.</param>
    /// <param name="collected">Awaited before the first item, as if the list took long to collect.</param>
    public static async Task<GoPeer> StartAsync(IReadOnlyList<Cid> cids, Task? collected = null)
    {
        var host = new Libp2pHost(new HostOptions { Key = PrivateKey.GenerateEd25519(), Listen = [Multiaddr.Parse("/ip4/127.0.0.1/tcp/0")] });
        var peer = new GoPeer(host);
        var server = new RpcServer(
            [
                new DuplexStreamingMethod<int, PinInfo>(
                    new ServiceId("PinTracker", "StatusAll"), RpcPolicy.Open, static (ref MsgpackReader reader) => reader.Int32(), StatusCodec.Write,
                    (_, _, _) => RowsAsync(cids, host.Id, collected ?? Task.CompletedTask)),
            ],
            static _ => true);
        host.Handle(PeerRpcClient.Protocol, (stream, token) => peer.ServeAsync(server, stream, token));
        await host.StartAsync();
        return peer;
    }

    public ValueTask DisposeAsync() => _host.DisposeAsync();

    private static async IAsyncEnumerable<PinInfo> RowsAsync(IReadOnlyList<Cid> cids, PeerId self, Task collected)
    {
        await collected;
        foreach (var cid in cids)
        {
            await Task.Yield();
            yield return new PinInfo { Cid = cid, Peer = self, Allocations = [], Origins = [], Info = new PinInfoShort { Status = TrackerStatus.Pinned, PeerName = "old" } };
        }
    }

    /// <summary>Notes which method a stream calls, and leaves it as it was.</summary>
    private async Task ServeAsync(RpcServer server, PeerStream stream, CancellationToken cancellationToken)
    {
        var read = await stream.Input.ReadAsync(cancellationToken);
        var reader = new MsgpackReader(System.Buffers.BuffersExtensions.ToArray(read.Buffer));
        Asked.Enqueue(ServiceId.Read(ref reader).ToString());
        stream.Input.AdvanceTo(read.Buffer.Start);
        await server.ServeAsync(stream.RemotePeer, stream, cancellationToken);
    }
}
