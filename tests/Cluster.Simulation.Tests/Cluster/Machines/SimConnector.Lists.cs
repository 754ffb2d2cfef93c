using Cluster.Contracts.V1;
using Google.Protobuf;
using Grpc.Core;

namespace Cluster.Simulation.Tests.Clusters;

// The calls by which consensus reads a list of shards, and stores it again.
internal sealed partial class SimConnector
{
    /// <summary>As Kubo does, it searches until the caller gives up, stores what it finds, and does not hash what it has.</summary>
    public override async Task<Block> GetBlock(GetBlockRequest request, ServerCallContext context)
    {
        var content = _cluster.FindContent(request.Cid);
        while (!OpenRepo().Has(content.Root))
        {
            var isOffered = IsOffered(content, content.Root);
            await Task.Delay(isOffered ? _cluster.Random.Seconds(0.05, 1) : SearchInterval, process.Clock, context.CancellationToken);
            if (isOffered && IsOffered(content, content.Root))
                OpenRepo().Put(content.Root);
        }

        return new() { Cid = request.Cid, Data = OpenRepo().HasWhole(content.Root) ? content.Root.Bytes : ByteString.CopyFromUtf8("rot") };
    }

    private void StoreList(Block block)
    {
        var (content, repo) = (_cluster.FindContent(block.Cid), OpenRepo());
        if (block.Data != content.Root.Bytes)
            _cluster.Fail($"{_machine} has stored wrong bytes as {content}", content);
        repo.Put(content.Root);
        if (repo.Pins.Add(content))
            repo.Uploads.Add(content);
        _cluster.Oracle.OnBlocksChanged();
        _cluster.Note("lists of shards stored again", $"  {_machine} stores {content} again", content);
    }
}
