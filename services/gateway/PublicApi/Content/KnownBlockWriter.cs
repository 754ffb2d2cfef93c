using System.Buffers.Binary;
using System.Runtime.CompilerServices;
using Cluster.Contracts;
using Cluster.Contracts.Api.V1;
using Cluster.Gateway.Adder;
using Cluster.Hosting.PublicApi;
using Google.Protobuf;
using Grpc.Core;
using Ipld;

namespace Cluster.Gateway.PublicApi.Content;

/// <summary>Answers <c>ListKnownBlocks</c> with the fingerprints of a base and of the caller's pieces.</summary>
internal sealed class KnownBlockWriter(DeltaSources sources)
{
    public async Task WriteAsync(
        ListKnownBlocksRequest request, IServerStreamWriter<KnownBlocks> output, CancellationToken cancellationToken)
    {
        var named = request.Base.Length > 0 ? ApiFields.ParseCid(request.Base, "base") : ByteString.Empty;
        var run = DeltaSources.CreateRun(request.Run, request.TrustBase);
        var plan = await sources.PlanAsync(
            new() { Base = named, BaseName = request.BaseName, Upload = request.Upload, Run = run }, cancellationToken);

        // A client that names this base has its upload hashed, which matters because the new content may share the damaged block.
        if (!plan.DamagedBase.IsEmpty)
            await WriteDamagedAsync(plan.DamagedBase, request.ListsDamagedBase, output, cancellationToken);
        if (request.NamesBaseOnly && !plan.Base.IsEmpty)
        {
            await output.WriteAsync(new() { Base = ApiFields.FormatCid(plan.Base) }, cancellationToken);
            plan.Base = ByteString.Empty;
        }

        await foreach (var (source, blocks) in ListAsync(plan, cancellationToken).Where(static page => page.Blocks.Length > 0))
        {
            var message = new KnownBlocks { Base = source == plan.Base ? ApiFields.FormatCid(source) : "", Fingerprints = Encode(blocks) };
            await output.WriteAsync(message, cancellationToken);
        }
    }

    private async Task WriteDamagedAsync(
        ByteString root, bool listsBlocks, IServerStreamWriter<KnownBlocks> output, CancellationToken cancellationToken)
    {
        var named = new KnownBlocks { Base = ApiFields.FormatCid(root), Damaged = true };
        await output.WriteAsync(named, cancellationToken);
        if (!listsBlocks)
            return;
        var request = new Contracts.V1.BlockListRequest { Root = root, OnlySound = true };
        await foreach (var blocks in sources.ListAsync(request, cancellationToken))
            await output.WriteAsync(new(named) { Fingerprints = Encode(blocks) }, cancellationToken);
    }

    private async IAsyncEnumerable<(ByteString Source, Cid[] Blocks)> ListAsync(
        Contracts.V1.DeltaPlan plan, [EnumeratorCancellation] CancellationToken cancellationToken)
    {
        var lacksBase = !plan.Base.IsEmpty;
        await foreach (var page in sources.ListAsync(plan, cancellationToken))
        {
            lacksBase &= page.Source != plan.Base;
            yield return page;
        }

        if (!lacksBase)
            yield break;

        // A holder that meets a damaged block resets its stream, which drops the pages that were not read yet. The client would then
        // believe that it has no base. Listing the base like a piece reads only its root, so that page arrives.
        await foreach (var blocks in sources.ListAsync(plan.Base, isPiece: true, cancellationToken))
            yield return (plan.Base, blocks);
    }

    private static ByteString Encode(Cid[] blocks)
    {
        var bytes = new byte[blocks.Length * DeltaFormat.FingerprintBytes];
        foreach (var (index, block) in blocks.Index())
            BinaryPrimitives.WriteUInt64BigEndian(bytes.AsSpan(index * DeltaFormat.FingerprintBytes), DeltaFormat.GetFingerprint(block));
        return UnsafeByteOperations.UnsafeWrap(bytes);
    }
}
