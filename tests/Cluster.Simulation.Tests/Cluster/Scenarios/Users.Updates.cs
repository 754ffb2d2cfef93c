using Cluster.Contracts.V1;
using ClusterClient = Cluster.Contracts.V1.Cluster.ClusterClient;

namespace Cluster.Simulation.Tests.Clusters;

// The administrator's calls of pin update.
internal sealed partial class Users
{
    /// <summary>Pins a content as the new version of another, which may also be a rollback to an earlier one.</summary>
    public Task UpdateAsync() => CallAsync("updates", PickContent(isUnused: _random.OneIn(2)), call =>
    {
        var old = _random.Pick([.. cluster.Contents.Except([call.Content]).OrderBy(each => !_oracle.GetLedger(each).IsWanted).Take(3)]);
        PublishIfUnused(call.Content);
        return UpdateAsync(call, old);
    });

    /// <summary>Unpins the old version of an update straight away, although no peer can find the new one.</summary>
    public async Task UpdateAndUnpinAsync()
    {
        var (old, content, peer) = (PickContent(isUnused: false), PickContent(isUnused: true), cluster.PickPeer());
        if (old != content && await TryCallAsync("updates", content, call => UpdateAsync(call, old), peer) is null)
            await UnpinAsync(old, Wish.Administrator, peer);
    }

    private async Task UpdateAsync(UserCall call, Content old)
    {
        call.Text = $"{Wish.Administrator} updates {old} to {call.Content}";
        var isNew = call.Ledger.IsUnused;

        // An update that is repeated after its source has left the pinset keeps the options of its target.
        var isRepeated = _oracle.GetLedger(old).Successors.Contains(call.Content) && !call.Peer.Consensus.State.Contains(old.Root.Cid);
        var source = isRepeated ? call.Ledger : _oracle.GetLedger(old);
        _oracle.GetLedger(old).Successors.Add(call.Content);
        if (_oracle.GetLedger(old).MayHaveBeenDirect)
            call.BeginDirect(isCertain: false);
        var pin = await new ClusterClient(call.Peer.Channel)
            .PinAsync(new PinRequest { Cid = call.Content.Cid, Options = new() { PinUpdate = old.Cid } });

        // The answer is the pin that all parties share. Beside other wishes it does not show the options of this one.
        if (call.Ledger.IsAdministratorsAlone)
            call.AddCopiedWish(pin);
        else
            call.AddWish(Wish.Administrator, 1, source.EarliestExpiry, TimeSpan.MaxValue).MaxCopies = Wish.AllPeers;
        if (isNew)
            cluster.Updates.OnUpdated(old, call.Content);
    }
}
