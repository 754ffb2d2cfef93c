using Cluster.Contracts;
using Cluster.Contracts.V1;
using Cluster.Gateway.Clients;
using Ipld;
using Microsoft.Extensions.Logging;
using AddedOutput = Cluster.Model.AddedOutput;
using PinOptions = Cluster.Model.PinOptions;

namespace Cluster.Gateway.Adder;

/// <summary>Splits the DAG into shards, which are allocated separately.</summary>
internal sealed class ShardProducer : IBlockProducer, IShardStore
{
    // The root of a sharded DAG and its cluster DAG are pinned without their children.
    private const int NoDepth = 0;

    private readonly IAddOutput _output;
    private readonly ShardingSink _sharding;
    private readonly ShardJournal _journal;
    private bool _hasRoot;

    public ShardProducer(ServiceClients peer, AddParameters parameters, IAddOutput output, ILogger logger)
    {
        Session = new(peer, parameters, logger);
        _output = output;
        _sharding = new ShardingSink(parameters.Options.ShardSize, this) { LinksAsRaw = true };
        _journal = new ShardJournal(peer, logger);
    }

    public UploadSession Session { get; }

    public IReadOnlyList<Cid> Roots { get; set; } = [];

    private PinOptions Options => Session.Parameters.Options;

    public ValueTask WriteAsync(IpldBlock block, CancellationToken cancellationToken) => _sharding.WriteAsync(block, cancellationToken);

    public ValueTask BeginShardAsync(int index, CancellationToken cancellationToken) =>
        Session.OpenAsync(root: default, preferred: [], cancellationToken);

    ValueTask IShardStore.WriteAsync(IpldBlock block, CancellationToken cancellationToken) => Session.PutAsync(block, cancellationToken);

    public async ValueTask EndShardAsync(Shard shard, CancellationToken cancellationToken)
    {
        // The blocks of a shard link those of others.
        await Session.StoreAsync([shard.Root], Coverage.Part, UploadKind.Shard, cancellationToken);
        var options = Options with { Name = $"{Options.Name}-shard-{shard.Index}", ShardSize = shard.Size };
        var pin = CreatePin(shard.Root, options, PinType.Shard, shard.Depth, shard.Previous);
        pin.Allocations.Add(Session.Allocation.Peers);
        await _journal.AddAsync(shard.Root, cancellationToken);
        await Session.CommitAsync(new() { Pin = pin }, cancellationToken);
        await Session.DisposeAsync();
        var added = new AddedOutput { Name = $"shard-{shard.Index}", Cid = shard.Root, Size = shard.Size };
        await _output.WriteAsync(added with { Allocations = Session.AllocatedPeers }, cancellationToken);
    }

    public async ValueTask FinishAsync(CancellationToken cancellationToken)
    {
        var dag = await _sharding.FinishAsync(cancellationToken);
        await Session.OpenAsync(Session.Allocation.ListRoute, Session.Allocation.Pinset, cancellationToken);
        foreach (var block in dag.Blocks)
            await Session.PutAsync(block, cancellationToken);

        // The pin of the cluster DAG is direct, so the lower blocks of a long list need pins of their own.
        Cid[] pages = [.. dag.Blocks.Skip(1).Select(page => Model.ShardParts.GetPagePin(page.Cid))];
        await Session.StoreAsync([.. pages, dag.Root], Coverage.Part, UploadKind.Shard, cancellationToken);

        var name = $"{Options.Name}-clusterDAG";
        await _output.WriteAsync(new AddedOutput { Name = name, Cid = dag.Root, Size = dag.Size }, cancellationToken);
        var options = Options with { Mode = Model.PinMode.Direct };
        var onAllPeers = options with { Name = name, Replication = new Model.ReplicationFactors(-1, -1) };

        // The shards hold all top-level files. They have one meta pin, because unpinning it removes them.
        var root = Roots[^1];
        Pin[] pins =
        [
            .. pages.Select((page, i) => CreatePin(page, Model.ShardParts.GetPageOptions(options.Name, i), PinType.Shard, 1, default)),
            CreatePin(dag.Root, onAllPeers, PinType.ClusterDag, NoDepth, root),
            CreatePin(root, options, PinType.Meta, NoDepth, dag.Root),
        ];
        await _journal.ThrowIfIncompleteAsync(cancellationToken);
        foreach (var part in pages.Append(dag.Root))
            await _journal.AddAsync(part, cancellationToken);
        foreach (var pin in pins)
            await Session.CommitAsync(new() { Pin = pin }, cancellationToken);
        _hasRoot = true;
        await _journal.ThrowIfIncompleteAsync(cancellationToken);
    }

    public async ValueTask DisposeAsync()
    {
        await Session.DisposeAsync();
        if (!_hasRoot)
            await _journal.RollBackAsync();
    }

    private static Pin CreatePin(Cid cid, PinOptions options, PinType type, int depth, Cid reference) => new()
    {
        Cid = cid.ToByteString(),
        Type = type,
        MaxDepth = depth,
        Reference = reference.ToByteString(),
        Options = options.ToMessage(),
    };
}
