using System.Collections.Concurrent;
using Cluster.Consensus.PeerRpc;
using Cluster.Consensus.PeerRpc.Codecs;
using Cluster.Model;
using Google.Protobuf;
using GoRpc;
using GoRpc.Msgpack;
using Ipld;
using Libp2p;
using V1 = Cluster.Contracts.V1;

namespace Cluster.Consensus.Tests.PeerRpc;

/// <summary>Compares the requests of this client with v1.1.6's recorded ones, and reads its recorded responses.</summary>
[Trait("Category", "Golden")]
public sealed class GoldenClientTests
{
    // v1.1.6 sends the size of the whole DAG, this program that of the block; no peer uses the value.
    private const string SizesDiffer = "IPFSConnector.BlockStream";

    private static readonly TimeSpan Limit = TimeSpan.FromSeconds(60);

    public static TheoryData<int, string> Calls => RecordedStream.AskedBy("Go peer");

    [Theory, MemberData(nameof(Calls))]
    public async Task The_request_is_the_recorded_one(int index, string name)
    {
        Assert.NotEmpty(name);
        var recording = RecordedStream.At(index);
        using var limit = new CancellationTokenSource(Limit);
        await using var original = await RecordedGoPeer.StartAsync(recording.Answer);
        await using var host = new Libp2pHost(new HostOptions { Key = PrivateKey.GenerateEd25519() });
        host.Peerstore.AddAddresses(original.Id, original.Addresses, AddressTtl.Permanent);
        var remote = new RemotePeers(host, TimeProvider.System, RpcTestPeer.Patient);
        var tracker = remote.TrackerOf(original.Id);
        var daemon = remote.DaemonOf(original.Id);
        var refusal = recording.Replies.Select(r => r.Error).FirstOrDefault(e => e.Length > 0);
        try
        {
            switch (recording.MethodName)
            {
                case "Cluster.ID": await remote.CallBackAsync(original.Id, limit.Token); break;
                case "Cluster.IDStream": await remote.IdAsync(original.Id, limit.Token); break;
                case "Cluster.Peers":
                    var members = await remote.MembersOfAsync(original.Id, limit.Token).ToListAsync(limit.Token);
                    Assert.Equal(recording.Replies.Count, members.Count);
                    break;
                case "Cluster.RepoGCLocal": Assert.NotEmpty(await daemon.RepoGcAsync(limit.Token)); break;
                case "IPFSConnector.SwarmPeers": Assert.NotEmpty(await daemon.SwarmPeersAsync(limit.Token)); break;
                case "IPFSConnector.RepoStat": Assert.NotEqual(0UL, (await daemon.RepoStatAsync(limit.Token)).StorageMax); break;
                case "PinTracker.Status": Same(recording, await tracker.StatusAsync(CidOf(recording), 0, limit.Token)); break;
                case "PinTracker.Recover": Same(recording, await tracker.RecoverAsync(CidOf(recording), 0, limit.Token)); break;
                case "PinTracker.StatusAll":
                    var pages = await tracker.StatusAllAsync(0, 0, limit.Token).ToListAsync(limit.Token);
                    Assert.Equal(recording.Replies.Count, pages.Sum(p => p.Decode().Items.Count));
                    break;
                case "IPFSConnector.BlockStream": Assert.False(await daemon.PutBlocksAsync(BlocksOf(recording), () => new(), _ => { }, limit.Token)); break;
                default: Assert.Fail($"nothing of ours calls {recording.MethodName}"); break;
            }

            Assert.Null(refusal);
        }
        catch (ClusterException e)
        {
            Assert.Equal(refusal, e.Message);
        }

        var asked = await original.RequestAsync(recording.MethodName, limit.Token);
        if (recording.MethodName == SizesDiffer)
        {
            Assert.Equal(recording.Values("client").Skip(1).Select(WithoutSize), ValuesOf(asked).Skip(1).Select(WithoutSize));
            return;
        }

        Assert.Equal(Convert.ToHexStringLower(recording.Request), Convert.ToHexStringLower(asked));
    }

    private static void Same(RecordedStream recording, V1.PinInfo info)
    {
        var reader = new MsgpackReader(recording.Replies[0].Value);
        var expected = StatusCodec.ReadPinInfo(ref reader);
        Assert.Equal((expected.Name, (int)expected.Status, expected.Info.PeerName), (info.Name, (int)info.Status, info.PeerName));
        Assert.Equal(expected.Cid, Cid.FromBytes(info.Cid.Span));
    }

    private static Cid CidOf(RecordedStream recording)
    {
        var reader = new MsgpackReader(recording.Values("client")[1]);
        return reader.Cid();
    }

    private static async IAsyncEnumerable<IReadOnlyList<V1.Block>> BlocksOf(RecordedStream recording)
    {
        foreach (var value in recording.Values("client").Skip(1))
        {
            await Task.Yield();
            var reader = new MsgpackReader(value);
            var block = IpfsCodec.ReadBlock(ref reader);
            yield return [new V1.Block { Cid = ByteString.CopyFrom(block.Cid.Bytes), Data = ByteString.CopyFrom(block.Data!.Value.Span) }];
        }
    }

    private static IEnumerable<byte[]> ValuesOf(byte[] stream)
    {
        var values = new List<byte[]>();
        var reader = new MsgpackReader(stream);
        while (!reader.AtEnd)
            values.Add(reader.Value().ToArray());
        return values;
    }

    private static (Cid, string) WithoutSize(byte[] value)
    {
        var reader = new MsgpackReader(value);
        var block = IpfsCodec.ReadBlock(ref reader);
        return (block.Cid, Convert.ToHexStringLower(block.Data!.Value.Span));
    }

    /// <summary>A peer with recorded responses; methods that v1.1.6 lacks are missing here too.</summary>
    private sealed class RecordedGoPeer : IAsyncDisposable
    {
        private static readonly ServiceId[] UnknownMethods = [RemotePinTracker.SortedStatusAll];

        private readonly Libp2pHost _host;
        private readonly byte[] _answer;
        private readonly ConcurrentDictionary<string, TaskCompletionSource<byte[]>> _requests = new();

        private RecordedGoPeer(Libp2pHost host, byte[] answer)
        {
            _host = host;
            _answer = answer;
        }

        public PeerId Id => _host.Id;

        public IReadOnlyList<Multiaddr> Addresses => _host.ListenAddresses;

        public static async Task<RecordedGoPeer> StartAsync(byte[] answer)
        {
            var host = new Libp2pHost(new HostOptions { Key = PrivateKey.GenerateEd25519(), Listen = [Multiaddr.Parse("/ip4/127.0.0.1/tcp/0")] });
            var peer = new RecordedGoPeer(host, answer);
            host.Handle(PeerRpcClient.Protocol, peer.ServeAsync);
            await host.StartAsync();
            return peer;
        }

        public Task<byte[]> RequestAsync(string method, CancellationToken cancellationToken) => Of(method).Task.WaitAsync(cancellationToken);

        public ValueTask DisposeAsync() => _host.DisposeAsync();

        private static byte[] Unknown(ServiceId id)
        {
            var output = new System.Buffers.ArrayBufferWriter<byte>();
            new ResponseHeader(id, "rpc: can't find method " + id.Method, CallErrorKind.Server).Write(new MsgpackWriter(output));
            new MsgpackWriter(output).Nil();
            return output.WrittenSpan.ToArray();
        }

        private TaskCompletionSource<byte[]> Of(string method) =>
            _requests.GetOrAdd(method, static _ => new(TaskCreationOptions.RunContinuationsAsynchronously));

        private async Task ServeAsync(PeerStream stream, CancellationToken cancellationToken)
        {
            var request = new MemoryStream();
            var buffer = new byte[4096];
            var answered = false;
            string? method = null;
            await using var pipe = stream.AsStream();
            while (true)
            {
                int read;
                try
                {
                    read = await pipe.ReadAsync(buffer, cancellationToken);
                }
                catch (StreamResetException)
                {
                    read = 0; // a rejected call ends with a reset
                }

                if (read == 0)
                    break;
                request.Write(buffer, 0, read);
                method ??= MethodIn(request.ToArray());
                if (answered || method is null)
                    continue;
                answered = true;
                var unknown = UnknownMethods.Where(id => id.ToString() == method).Select(Unknown).FirstOrDefault();
                await pipe.WriteAsync(unknown ?? _answer, cancellationToken);
                if (recordedEnds(method))
                    await stream.CloseWriteAsync();
            }

            if (!answered && method is not null)
                await pipe.WriteAsync(_answer, cancellationToken);
            await stream.CloseWriteAsync();
            Of(method ?? string.Empty).TrySetResult(request.ToArray());

            // The client of a unary call keeps its side open until the response; that of a list closes it.
            static bool recordedEnds(string method) => !method.Contains("BlockStream", StringComparison.Ordinal);
        }

        private static string? MethodIn(byte[] bytes)
        {
            try
            {
                var reader = new MsgpackReader(bytes);
                return ServiceId.Read(ref reader).ToString();
            }
            catch (MsgpackException)
            {
                return null; // not all there yet
            }
        }
    }
}
