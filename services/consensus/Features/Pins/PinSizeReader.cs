using Cluster.Contracts;
using Cluster.Contracts.Api.V1;
using Cluster.Hosting.Workers;
using Cluster.Pinset;
using Grpc.Core;
using Ipld;
using V1 = Cluster.Contracts.V1;

namespace Cluster.Consensus.Pins;

/// <summary>Gives listed pins the sizes that this peer knows. It asks no other peer, so that none can delay a list. Thread-safe.</summary>
internal sealed class PinSizeReader(PinStore state, V1.SizeService.SizeServiceClient tracker, TimeProvider timeProvider)
{
    private static readonly TimeSpan TrackerTimeout = TimeSpan.FromSeconds(1);

    /// <summary>Sets the sizes of a page.</summary>
    /// <param name="pins">The pins.</param>
    /// <param name="owner">The user whose pins they are; empty for the whole pinset.</param>
    /// <param name="cancellationToken">Ends the call.</param>
    public async Task FillAsync(IReadOnlyList<Pin> pins, string owner, CancellationToken cancellationToken)
    {
        var cids = pins.Select(static pin => Cid.Parse(pin.Cid)).ToArray();
        var sizes = await ReadLocalAsync(cids, cancellationToken);
        foreach (var (index, pin) in pins.Index())
        {
            var user = owner.Length > 0 ? owner : pin.Owners.FirstOrDefault();
            var charge = user is null ? default : state.Owners.GetCharge(user, cids[index]);

            // A user whose request has failed must not learn the size from the copy of another. Any other charge may be an estimate.
            if (owner.Length == 0 || charge.Requests > 0)
                pin.SizeBytes = sizes[index] > 0 ? sizes[index] : charge.UploadedBytes == charge.WholeBytes ? charge.WholeBytes : 0;
        }
    }

    private async Task<long[]> ReadLocalAsync(Cid[] cids, CancellationToken cancellationToken)
    {
        using var deadline = new Deadline(TrackerTimeout, timeProvider, cancellationToken);
        try
        {
            var pages = await Task.WhenAll(cids.Chunk(CopyLimits.MaxCids).Select(page => tracker.GetSizesAsync(
                new() { Cids = { page.Select(static cid => cid.ToByteString()) } }, cancellationToken: deadline.Token).ResponseAsync));
            return [.. pages.SelectMany(static page => page.Sizes).Select(long.CreateSaturating)];
        }
        catch (Exception error) when (error is RpcException or OperationCanceledException && !cancellationToken.IsCancellationRequested)
        {
            // The list works while the tracker restarts, and 0 means that a size is unknown.
            return new long[cids.Length];
        }
    }
}
