using Cluster.Contracts.Api.V1;
using Ipld;
using static Cluster.RestClient.FolderChangeException;
using TrackerStatus = Cluster.Model.TrackerStatus;

namespace Cluster.RestClient;

/// <summary>Finds out why a peer offers no base for a folder, which its response does not say. For one search of a base.</summary>
internal sealed class RefusedBase(ClusterClient client, FolderChange change, TimeProvider timeProvider)
{
    private const int MaxWaits = 60;

    private static readonly TimeSpan PollInterval = TimeSpan.FromSeconds(1);

    private int _waits;
    private string _askedAgain = string.Empty;

    /// <summary>Returns when the peer should be asked again, as for a version that another command has only just sent.</summary>
    /// <exception cref="FolderChangeException">The folder cannot be changed, and the message says why.</exception>
    public async Task WaitOrThrowAsync(bool isCid, CancellationToken cancellationToken)
    {
        var pin = await FindNewestAsync(isCid, cancellationToken);
        if (pin is not { Type: PinType.Data, MaxDepth: < 0 })
            throw Unchanged($"{pin.Cid} is a direct pin or was added with --shard, and only a whole recursive pin can be changed");

        var copies = (await client.StatusAsync(Cid.Parse(pin.Cid), local: false, cancellationToken)).PeerMap ?? [];
        if (!copies.Any(static copy => copy.Value.Status is TrackerStatus.Pinning or TrackerStatus.PinQueued))
        {
            if (_askedAgain == pin.Cid)
                throw Unchanged($"no online peer can read {pin.Cid}, or that CID is denied. \"status {pin.Cid}\" shows its copies");

            // The first copy may have been completed since the peer's response.
            _askedAgain = pin.Cid;
            return;
        }

        if (++_waits > MaxWaits)
            throw Unchanged($"{pin.Cid} is still being pinned. Run the command again when \"status {pin.Cid}\" shows a copy");
        if (_waits == 1)
            await change.NoteAsync($"waiting for {pin.Cid}, which is still being pinned");
        await Task.Delay(PollInterval, timeProvider, cancellationToken);
    }

    private async Task<Pin> FindNewestAsync(bool isCid, CancellationToken cancellationToken)
    {
        var request = isCid ? new ListPinsRequest { Query = change.Folder } : new() { Name = change.Folder, Order = PinOrder.Newest };
        var pins = (await client.CallAsync<ListPinsResponse>(request, cancellationToken)).Pins;

        // An administrator also sees the pins of users, which a name does not select.
        var caller = (await client.CallAsync<GetCallerResponse>(new GetCallerRequest(), cancellationToken)).User?.Name;
        return pins.FirstOrDefault(pin => isCid || pin.Author == caller || !pin.Owners.Contains(pin.Author))
            ?? throw Unchanged(pins is [var other, ..]
                ? $"the pin \"{change.Folder}\" belongs to the user {other.Author}. To make a version of your own, give its CID"
                : $"you have no pin \"{change.Folder}\". \"pin ls\" lists your pins");
    }
}
