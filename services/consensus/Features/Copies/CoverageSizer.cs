using Cluster.Contracts;
using Cluster.Contracts.Api.V1;
using Cluster.Hosting.Workers;
using Grpc.Core;
using Ipld;
using V1 = Cluster.Contracts.V1;

namespace Cluster.Consensus.Copies;

/// <summary>Completes the bytes of the volunteers' coverage, because a large upload has no size until its first scrub.</summary>
internal sealed class CoverageSizer(V1.Connector.ConnectorClient connector, TimeProvider timeProvider)
{
    /// <summary>The author of the content chooses the stated size, and the sums must not overflow.</summary>
    private const ulong MaxPlausibleSize = 1UL << 48;

    private static readonly TimeSpan ReadTimeout = TimeSpan.FromSeconds(5);

    /// <summary>Adds the sizes that the roots of these pins state, as far as the IPFS daemon reads them within a few seconds.</summary>
    public async Task AddStatedSizesAsync(
        VolunteerCoverage coverage, IEnumerable<(Cid Cid, bool IsOnVolunteer)> pins, CancellationToken cancellationToken)
    {
        using var deadline = new Deadline(ReadTimeout, timeProvider, cancellationToken);
        foreach (var (cid, isOnVolunteer) in pins.TakeWhile(_ => !deadline.HasExpired))
        {
            try
            {
                var stated = await connector.GetStatedSizeAsync(new() { Cid = cid.ToByteString() }, cancellationToken: deadline.Token);
                var bytes = (long)Math.Min(stated.Bytes, MaxPlausibleSize);
                coverage.Bytes += bytes;
                coverage.UncoveredBytes += isOnVolunteer ? 0 : bytes;
                coverage.PinsWithoutSize--;
            }
            catch (Exception error) when (error is RpcException or OperationCanceledException)
            {
                // Only UnixFS content states a size. The response counts the other pins as being without one.
                cancellationToken.ThrowIfCancellationRequested();
            }
        }
    }
}
