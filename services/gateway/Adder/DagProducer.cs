using System.Buffers;
using Cluster.Contracts;
using Cluster.Contracts.V1;
using Cluster.Gateway.Clients;
using Cluster.IpfsUploads;
using Ipld;
using Microsoft.Extensions.Logging;

namespace Cluster.Gateway.Adder;

/// <summary>A plain upload, which pins each root with its whole DAG. The peers are allocated when the first block arrives.</summary>
internal sealed class DagProducer(ServiceClients peer, AddParameters parameters, ILogger logger) : IBlockProducer, IBlockOwnerSink
{
    // The DAG of files is made here, and is whole. Its blocks are noted only to compare them with a base.
    private DagCompleteness? _completeness = parameters is { Car: true, NoPin: false } or { Base.IsDefined: true } ? new() : null;

    /// <summary>Null unless the upload names a base that the caller keeps, even a damaged one.</summary>
    private DeltaPlan? _plan;

    public UploadSession Session { get; } = new(peer, parameters, logger);

    public IReadOnlyList<Cid> Roots { get; set; } = [];

    /// <summary>The names of the roots whose pins do not get the name in the options.</summary>
    public Dictionary<Cid, string> Names { get; } = [];

    private DeltaSources Sources => field ??= new(peer, logger);

    // The root of a file is known after its blocks, that of a CAR file before them.
    private int CurrentRoot => parameters.Car ? 0 : Roots.Count;

    // The parts of a DAG must meet on the same peers, unless the user chooses others.
    private Cid KnownRoot => Roots is [var root] && parameters.Options.UserAllocations is not { Count: > 0 } ? root : default;

    public async ValueTask WriteAsync(IpldBlock block, CancellationToken cancellationToken)
    {
        ThrowIfTooManyRoots();
        await AdmitAsync(block, cancellationToken);
        await Session.PutAsync(block, cancellationToken);
    }

    public async ValueTask WriteAsync(IpldBlock block, IMemoryOwner<byte> memory, CancellationToken cancellationToken)
    {
        var shared = new SharedBlock(block.Cid, block.Data, memory);
        try
        {
            await AdmitAsync(block, cancellationToken);
        }
        catch
        {
            shared.Release();
            throw;
        }

        await Session.PutAsync(shared, cancellationToken);
    }

    public async ValueTask FinishAsync(CancellationToken cancellationToken)
    {
        ThrowIfTooManyRoots();
        if (!Session.IsOpen)
            await OpenAsync(cancellationToken);
        if (parameters.NoPin)
        {
            await Session.StoreWithoutPinAsync(Roots[^1], cancellationToken);
            return;
        }

        Cid[] roots = [.. Roots.Distinct()];
        var isWhole = !parameters.Car || _completeness!.IsWhole(roots);

        // Any number of parts could be kept for one request.
        if (!isWhole && Session.Meter is { IsLimited: true })
        {
            const string Text = "with a quota of bytes, a CAR file must hold a whole DAG of dag-pb, dag-cbor or raw blocks";
            throw new AddException(Text) { IsMistake = true };
        }

        var request = CreateCommit();
        if (isWhole && _plan is not null)
            await CompareWithBaseAsync(request, _plan, cancellationToken);
        await Session.StoreAsync(roots, isWhole ? Coverage.Whole : Coverage.Part, UploadKind.Unspecified, cancellationToken);
        await Session.CommitAsync(request, cancellationToken);
        if (isWhole && roots is [var only])
            await Session.RecordVersionAsync(only, cancellationToken);
    }

    public ValueTask DisposeAsync() => Session.DisposeAsync();

    private async ValueTask AdmitAsync(IpldBlock block, CancellationToken cancellationToken)
    {
        if (!Session.IsOpen)
            await OpenAsync(cancellationToken);
        _completeness?.Add(block);
        Session.Meter?.Add(CurrentRoot, block.Data.Length);
    }

    private async ValueTask OpenAsync(CancellationToken cancellationToken)
    {
        if (parameters.Base.IsDefined)
            _plan = await Sources.FindBaseAsync(parameters.Base, cancellationToken);
        await Session.OpenAsync(KnownRoot, _plan?.PreferredPeers ?? [], cancellationToken);

        // A user pays once for the blocks of a folder, also if a version is sent whole and names no CID as its base.
        if (!parameters.Base.IsDefined && !Session.Allocation.SharedVersion.IsEmpty)
        {
            _plan = await Sources.FindBaseAsync(Session.Allocation.SharedVersion.ToCid(), cancellationToken);
            _completeness ??= new();
        }
    }

    private CommitRequest CreateCommit()
    {
        var options = Session.Parameters.Options;
        var request = new CommitRequest();
        foreach (var (index, root) in Roots.Index().DistinctBy(static root => root.Item))
        {
            var size = Session.Meter?.GetSize(index) ?? 0;
            var name = Names.GetValueOrDefault(root, options.Name);
            if (request.Pin is null)
            {
                request.Pin = Session.CreatePin(root, name == options.Name ? options : options with { Name = name });
                request.Size = size;
                continue;
            }

            request.FurtherRoots.Add(new CommitRequest.Types.FurtherRoot { Cid = root.ToByteString(), Size = size });
            if (name != request.Pin.Options.Name)
                request.FurtherRoots[^1].Name = name;
        }

        return request;
    }

    /// <summary>Has the holders hash the roots, and counts the received bytes that the base has too, which nobody pays twice.</summary>
    private async Task CompareWithBaseAsync(CommitRequest request, DeltaPlan plan, CancellationToken cancellationToken)
    {
        request.Sources = new();
        if (plan.Base.IsEmpty || _completeness!.IsUnknown || request.FurtherRoots.Count > 0)
            return;
        request.Size = _completeness.NewBytes;
        await foreach (var page in Sources.ListAsync(plan.Base, isPiece: false, cancellationToken))
            Array.ForEach(page, cid => _completeness.Supply(cid));
        request.Sources.Base = plan.Base;
        request.Delta = new() { Base = plan.Base, ResentBytes = request.Size - _completeness.NewBytes };
    }

    private void ThrowIfTooManyRoots()
    {
        if (Roots.Count <= UploadDeclarations.MaxRoots || parameters.NoPin)
            return;
        var text = $"an upload can pin at most {UploadDeclarations.MaxRoots} top-level files: split it, or use wrap-with-directory=true";
        throw new AddException(text) { IsMistake = true };
    }
}
