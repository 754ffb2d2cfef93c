using Cluster.Contracts;
using Cluster.Contracts.V1;
using Cluster.Hosting.Clients;
using Google.Protobuf;
using Grpc.Core;

namespace Cluster.Gateway.Clients;

/// <summary>
/// Finds pins by either version of their CID. Gateways and browsers rewrite <c>Qm...</c> as <c>bafy...</c>, so people often hold the
/// version that was not pinned. The pinset keeps the two apart, and writes never substitute one for the other.
/// </summary>
internal static class PinLookup
{
    /// <summary>Returns the pin of exactly this CID, or null.</summary>
    public static async ValueTask<Pin?> FindExactPinAsync(this ServiceClients peer, ByteString cid, CancellationToken cancellationToken)
    {
        try
        {
            return (await peer.CallAsync(new Call { Allocation = new() { Cid = cid } }, cancellationToken)).Pin;
        }
        catch (RpcException error) when (error.StatusCode == StatusCode.NotFound)
        {
            return null;
        }
    }

    /// <summary>Returns the pin of the other version of a CID, or null.</summary>
    public static ValueTask<Pin?> FindOtherVersionAsync(this ServiceClients peer, ByteString cid, CancellationToken cancellationToken) =>
        cid.ToCid().TryGetOtherVersion(out var other) ? peer.FindExactPinAsync(other.ToByteString(), cancellationToken) : default;

    /// <summary>
    /// Returns the pin that stands in for an unpinned CID in the APIs of v1.1.6, or null. Their clients wait for an unpin by polling, so a
    /// CID that was itself unpinned lately stays unpinned, even if its other version has a pin too.
    /// </summary>
    public static async ValueTask<Pin?> FindSubstituteAsync(
        this ServiceClients peer, ByteString cid, CancellationToken cancellationToken) =>
        await peer.FindOtherVersionAsync(cid, cancellationToken) is { } other && !await WasRemovedAsync(peer, cid, cancellationToken)
            ? other
            : null;

    /// <summary>Unpins exactly this CID, and returns the pin as it was.</summary>
    /// <exception cref="RpcException">The unpin failed. If only the other version is pinned, the message names it.</exception>
    public static async ValueTask<Pin> UnpinAsync(this ServiceClients peer, ByteString cid, bool force, CancellationToken cancellationToken)
    {
        try
        {
            return (await peer.CallAsync(new Call { Unpin = new() { Cid = cid, Force = force } }, cancellationToken)).Pin;
        }
        catch (RpcException error) when (error.GetCause() == ErrorCause.NotPinned)
        {
            throw ServiceErrors.NotPinned((await peer.FindOtherVersionAsync(cid, cancellationToken))?.Cid.ToCid());
        }
    }

    private static async Task<bool> WasRemovedAsync(ServiceClients peer, ByteString cid, CancellationToken cancellationToken)
    {
        try
        {
            var request = new Contracts.Api.V1.GetRemovedPinRequest { Cid = cid.ToCid().ToString() };
            await peer.UnaryAsync(
                "GetRemovedPin", o => peer.RemovedPins.GetRemovedPinAsync(request, o), ServiceClients.CallDeadline, cancellationToken);
            return true;
        }
        catch (RpcException error) when (error.StatusCode is not (StatusCode.Cancelled or StatusCode.DeadlineExceeded))
        {
            // The peer has no such removal, keeps no history, or does not show it to this caller.
            return false;
        }
    }
}
