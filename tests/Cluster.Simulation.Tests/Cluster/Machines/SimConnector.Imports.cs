using System.Buffers;
using System.Runtime.CompilerServices;
using Cluster.Contracts;
using Grpc.Core;
using Ipld;
using KuboRpc;

namespace Cluster.Simulation.Tests.Clusters;

// The requests by which the product's UploadImporter looks blocks up and imports them. As in Kubo, no import replaces a rotten block.
internal sealed partial class SimConnector : IKuboImporter
{
    private static readonly TimeSpan Second = TimeSpan.FromSeconds(1);

    /// <summary>The blocks whose good bytes an upload has stored under another hash. These take no space here.</summary>
    private readonly Dictionary<Cid, SimBlock> _spares = [];

    bool IKuboImporter.LacksImport => false;

    Task<HashSet<Cid>> IKuboImporter.FindMissingBlocksAsync(IEnumerable<Cid> blocks, CancellationToken cancellationToken) =>
        Task.FromResult(blocks.Where(cid => !ReachRepo().Has(_cluster.FindBlock(cid))).ToHashSet());

    Task<LocalBlockState> IKuboImporter.InspectLocalBlockAsync(Cid cid, ArrayBufferWriter<byte> buffer, CancellationToken cancellationToken)
    {
        ReachRepo();
        buffer.ResetWrittenCount();
        if ((_spares.GetValueOrDefault(cid)?.Bytes ?? Read(cid.ToByteString())) is not { } data)
            return Task.FromResult(LocalBlockState.Missing);
        buffer.Write(data.Span);
        return Task.FromResult(LocalBlockState.Read);
    }

    Task IKuboImporter.PutBlockAsync(KuboBlock block, CancellationToken cancellationToken)
    {
        _spares[block.Cid] = _cluster.FindBlock(CidPrefix.V1.Sum(Multicodec.Raw, block.Data.Span));
        return Task.CompletedTask;
    }

    async IAsyncEnumerable<long> IKuboImporter.StoreBlocksAsync(
        IAsyncEnumerable<KuboBlock> blocks, PinSelector selectPins, IImportPacer pacer, IImportBypass? bypass,
        [EnumeratorCancellation] CancellationToken cancellationToken)
    {
        var maxDelay = !_cluster.HasSmallDisks ? 0 : _cluster.Random.OneIn(6) ? 15 : 0.5;
        var count = 0;
        using var request = new ImportRequest(this);
        await foreach (var block in blocks.WithCancellation(cancellationToken))
        {
            for (var delay = _cluster.Random.Seconds(0, maxDelay); delay > TimeSpan.Zero; delay -= Second)
            {
                await Task.Delay(delay < Second ? delay : Second, process.Clock, cancellationToken);
                await PauseIfDueAsync(isLast: false);
            }

            await request.StoreAsync(block.Cid, cancellationToken);
            count++;
        }

        while (await PauseIfDueAsync(isLast: true))
        {
            // The import makes one more request, only for its pin.
        }

        await EndRequestAsync(isLast: true);
        yield return count;

        async Task EndRequestAsync(bool isLast)
        {
            cancellationToken.ThrowIfCancellationRequested();
            request.End(await selectPins(AnchorBuilder.CreateNode([]).Cid, isLast, cancellationToken));
        }

        async Task<bool> PauseIfDueAsync(bool isLast)
        {
            try
            {
                if (!await pacer.MustPauseAsync(isLast, cancellationToken))
                    return false;
                await EndRequestAsync(isLast: false);
                _cluster.Note("pauses of uploads", $"  an upload pauses on {_machine}");
                await pacer.PauseAsync(cancellationToken);
                _cluster.Note("uploads resumed", $"  an upload goes on on {_machine}");
                return true;
            }
            catch (RpcException)
            {
                _cluster.Graces.OnUploadEnded(_machine);
                throw;
            }
        }
    }

    async Task<IReadOnlyList<KuboException?>> IKuboImporter.ImportAtOnceAsync(
        IReadOnlyList<KuboImport> imports, CancellationToken cancellationToken)
    {
        using var request = new ImportRequest(this);
        foreach (var import in imports)
        {
            foreach (var block in import.Blocks.Where(block => !IsAnchor(block.Cid)))
                await request.StoreAsync(block.Cid, cancellationToken);
            request.End(import.Pins);

            bool IsAnchor(Cid cid) => import.Pins.Contains(cid) && FindOrNull(cid) is null;
        }

        return new KuboException?[imports.Count];
    }

    private async Task WriteAsync(SimBlock block, CancellationToken cancellationToken)
    {
        await _cluster.Slowness.UseDiskAsync(process, block.Size, cancellationToken);
        Store(block);
    }

    /// <summary>The open request of an import. After its end, only its pins keep its blocks from a garbage collection.</summary>
    private sealed class ImportRequest : IDisposable
    {
        private readonly SimConnector _connector;
        private readonly SimRepo _repo;
        private readonly List<SimBlock> _blocks = [];

        public ImportRequest(SimConnector connector)
        {
            (_connector, _repo) = (connector, connector.ReachRepo());
            _repo.Importing.Add(_blocks);
        }

        public async Task StoreAsync(Cid cid, CancellationToken cancellationToken)
        {
            var block = _connector._spares.GetValueOrDefault(cid) ?? _connector._cluster.FindBlock(cid);
            _blocks.Add(block);
            await _connector.WriteAsync(block, cancellationToken);
        }

        /// <summary>Makes the pins. One that is not the root of a content is the anchor of this request.</summary>
        public void End(IReadOnlyList<Cid> pins)
        {
            if (_connector.ReachRepo() != _repo)
                throw new KuboUnreachableException(Away);
            foreach (var pin in pins)
            {
                if (_connector.FindOrNull(pin) is not { } content)
                    _repo.Anchors[pin] = _repo.Nodes[pin] = [.. _blocks];
                else if (!content.Blocks.All(_repo.Has) && !_connector._machine.IsLying)
                    throw new KuboTimeoutException($"a block of {content} is missing");
                else if (_repo.Pins.Add(content))
                    _repo.Uploads.Add(content);
            }

            _blocks.Clear();
            _connector._cluster.Oracle.OnBlocksChanged();
        }

        public void Dispose() => _repo.Importing.Remove(_blocks);
    }
}
