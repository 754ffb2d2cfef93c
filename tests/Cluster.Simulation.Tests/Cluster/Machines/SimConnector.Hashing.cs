using Cluster.Connector.Blocks;
using Cluster.Contracts.V1;
using Grpc.Core;
using Ipld;
using KuboRpc;

namespace Cluster.Simulation.Tests.Clusters;

// The product's table of blocks, which is on the disk of the peer, and its checks of copies.
internal sealed partial class SimConnector
{
    public BlockTable Table { get; } =
        new(Path.Combine(process.Machine.Folder, BlockTable.FolderName), process.Clock, new SimLogger(process));

    private BlockIndex Index => field ??= new(this, Table);

    private HashChecks Checks => field ??= new(
        Index,
        this,
        new(process.CreateGatewayChannel()),
        process.Clock,
        hash => FindStoredBlock(Cid.CreateV1(Multicodec.Raw, hash))?.Size);

    /// <summary>Closes the table at any point of a check. Sometimes the stop is clean, and sometimes the table is lost.</summary>
    public void CloseTable()
    {
        Table.Close(isClean: !_machine.HasScriptedTable && _cluster.Random.OneIn(2));
        var folder = Path.Combine(_machine.Folder, BlockTable.FolderName);
        if (!_machine.HasScriptedTable && _cluster.Random.OneIn(6) && _machine.Process is null && Directory.Exists(folder))
        {
            Directory.Delete(folder, recursive: true);
            _cluster.Count("tables of blocks that were lost");
        }
    }

    int IBlockHasher.MaxHashedTogether => 3;

    /// <summary>Ends a batch at its first damaged block, as the reader of files does.</summary>
    async Task<IReadOnlyList<HashedBlock>> IBlockHasher.HashBlocksAsync(
        IReadOnlyList<Cid> cids, bool fromDisk, CancellationToken cancellationToken)
    {
        List<HashedBlock> blocks = [];
        while (blocks.Count < cids.Count && blocks is [] or [.., { State: LocalBlockState.Read }])
            blocks.Add(await ((IBlockHasher)this).HashBlockAsync(cids[blocks.Count], cancellationToken));
        return blocks;
    }

    Task<HashedBlock> IBlockHasher.HashBlockAsync(Cid cid, CancellationToken cancellationToken)
    {
        if (ReachRepo().Nodes.TryGetValue(cid, out var anchored))
            return Task.FromResult(new HashedBlock(LocalBlockState.Read, 0, [.. anchored.Select(block => AsRaw(block.Cid)).Distinct()]));
        var stored = FindStoredBlock(cid);
        ReachRepo().OnRead(cid.Multihash, isWhole: stored is not null && ReachRepo().HasWhole(stored));
        if (stored is null)
            return Task.FromResult(new HashedBlock(LocalBlockState.Missing));
        var links = (FindOrNull(cid)?.Blocks ?? []).Where(block => block != stored).Select(block => block.Cid).Distinct();
        return Task.FromResult<HashedBlock>(
            ReachRepo().HasWhole(stored) ? new(LocalBlockState.Read, (int)stored.Size, [.. links]) : new(LocalBlockState.Corrupt));
    }

    private async Task<VerifyContentResponse> VerifyAsync(VerifyContentRequest request, CancellationToken cancellationToken)
    {
        var (content, reads) = (_cluster.FindContent(request.Cid), 0);
        await Task.Delay(_cluster.Random.Seconds(0.01, 0.5), process.Clock, cancellationToken);
        var (repo, isRootOnly) = (OpenRepo(), request.Direct && content.HasMoreThanRoot);
        if (_machine.IsLying)
            return new() { Bytes = (ulong)content.Bytes, Unpinned = GetPin(content) == DaemonPin.Unpinned };
        var (began, unproven) = (repo.Reads, content.Blocks.Where(block => !repo.IsProven(block)).ToList());
        VerifyContentResponse response;
        try
        {
            var check = Checks.Create(request.Terms, OnReadAsync);
            var damage = await check.FindFirstAsync(content.Root.Cid, request.Direct, cancellationToken);
            response = await check.DescribeAsync(request, damage, cancellationToken);
        }
        catch (KuboException error)
        {
            throw new RpcException(new Status(StatusCode.Unavailable, error.Message));
        }

        response.Unpinned = isRootOnly ? GetPin(content) == DaemonPin.Unpinned : !OpenRepo().Pins.Contains(content);
        if (isRootOnly || response.HasOnlyRows)
            return response;
        var isWhole = response.Damage.Length == 0;
        if (isWhole && reads < content.Blocks.Length)
            _cluster.Count("checks that shared hashes");
        if (isWhole && !response.Unpinned)
            _cluster.Scrubs.OnFoundWhole(_machine, content, unproven.Where(block => !repo.WasReadWholeAfter(block, began)));
        _cluster.Oracle.OnHashing(_machine, content, isWhole);
        repo.LastChecks[content] = isWhole;
        repo.UnreadDamage.Remove(content);
        return response;

        Task OnReadAsync(int bytes)
        {
            (reads, _hashedBytes) = (reads + 1, _hashedBytes + bytes);
            return _machine.ExtraReadTime > TimeSpan.Zero
                ? Task.Delay(_machine.ExtraReadTime, process.Clock, cancellationToken)
                : _cluster.Slowness.UseDiskAsync(process, bytes, cancellationToken);
        }
    }
}
