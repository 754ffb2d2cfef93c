using Cluster.Contracts.V1;

namespace Cluster.Simulation.Tests.Clusters;

/// <summary>
/// Checks the two promises of the deletion rule, which also hold for content that a removal has touched. An acknowledged upload that no
/// unpin has seen keeps a copy, and no check deletes the last copy under a wish that was acknowledged before the check began.
/// </summary>
internal sealed class DeletionOracle(SimCluster cluster)
{
    /// <summary>A check lasts at most 30 seconds, and its unpin may then be slow.</summary>
    private static readonly TimeSpan MaxCheck = TimeSpan.FromSeconds(35);

    private static readonly TimeSpan MaxSilence = TimeSpan.FromHours(24);

    private readonly List<(Content Content, Wish Wish)> _uploads = [];
    private readonly List<(SimRepo Repo, Content Content, int Version)> _unlisted = [];
    private bool _mayLackMembers;

    public void OnUploaded(Content content, Wish wish)
    {
        // If a fault has damaged the pinned copies during the request, blocks of an import that is about to fail do not replace them.
        if (cluster.Uploads.HasExcuse(content) && !cluster.Machines.Exists(machine => machine.Repo.Keeps(content)))
        {
            cluster.Excuses.Apply(Excuse.LossDuringUpload, content);
            return;
        }

        if (!cluster.Machines.Exists(machine => machine.ReleasesAtOnce || machine.IsLying) && IsSecured(content))
            _uploads.Add((content, wish));
    }

    /// <summary>Called before a fault takes one block or all blocks of a machine. That ends the promise for its last copies.</summary>
    public void OnDamage(Machine machine, SimBlock? block = null) => _uploads.RemoveAll(upload =>
        (block is null || upload.Content.Blocks.Contains(block)) && machine.Repo.Secures(upload.Content)
        && !cluster.Machines.Exists(other => other != machine && other.Repo.Keeps(upload.Content))
        && cluster.Excuses.Apply(Excuse.FaultTookLastCopy, upload.Content));

    /// <summary>A round does not wait for a drained member, and a peer with a blank disk knows only the members that it reaches.</summary>
    public void OnMemberForgotten() => _mayLackMembers = true;

    /// <summary>Looks at the disks, so it does not matter by which way a copy has gone.</summary>
    public void CheckUploads()
    {
        _uploads.RemoveAll(upload => upload.Wish.State == WishState.Ended);
        var standing = _uploads.FindAll(upload => upload.Wish is { State: WishState.Standing, MayBeDirect: false });
        foreach (var (content, wish) in standing.Where(upload => !IsSecured(upload.Content)))
        {
            // An excuse covers the loss at which it applies, and no later one.
            _uploads.Remove((content, wish));
            if (!cluster.Oracle.IsLossExcused(content, cluster.Scheduler.RunningTime))
                cluster.Fail($"check 21: no copy is left of {content}, although no unpin has seen the upload of {wish.Party}", content);
        }
    }

    /// <summary>
    /// Checks that a machine which confirms a copy for a release knows all that the asking one knew. A loss needs a concurrent unpin and a
    /// round by a majority as well, which is too rare to wait for.
    /// </summary>
    /// <remarks>A replica that has trimmed its history no longer recognizes an old position, so each of its writes is watched.</remarks>
    public async Task CheckConfirmationAsync(PeerProcess server, byte[] request, Func<Task<List<byte[]>>> serve)
    {
        var asked = ConfirmCopiesRequest.Parser.ParseFrom(request);
        var hasMerged = false;
        Observe();
        server.Written += Observe;
        try
        {
            if (await serve() is [var response] && server.IsAlive && !hasMerged && asked is { Stop: null, Probe: false }
                && ConfirmCopiesResponse.Parser.ParseFrom(response).Confirmations.Any(each => each.Confirmed))
            {
                cluster.Fail($"check 29: {server.Machine} has confirmed a copy without the changes of the peer that asked");
            }
        }
        finally
        {
            server.Written -= Observe;
        }

        void Observe() => hasMerged = hasMerged || (server.IsAlive && server.Consensus.Includes(asked.Position.Span));
    }

    /// <summary>Called when a machine has deleted the last good copy of a content.</summary>
    public void CheckLastCopy(Machine machine, Content content)
    {
        var hasAskedAll = !_mayLackMembers && !cluster.HasSmallDisks && cluster.Scheduler.Now < MaxSilence
            && !cluster.Graces.WasPurged(content) && !cluster.Graces.HasNeededSpace(machine);
        var earliestBegin = cluster.Scheduler.RunningTime - MaxCheck;
        foreach (var wish in cluster.Oracle.GetLedger(content).Standing.Where(wish => !wish.MayBeDirect && !IsSecured(content)))
        {
            if (wish.KnownToAllAt < earliestBegin || (hasAskedAll && (wish.PrecedesRemovals || wish.AcknowledgedAt < earliestBegin)))
                cluster.Fail($"check 22: {machine} has deleted the last copy of {content} under an earlier wish of {wish.Party}", content);
        }
    }

    /// <summary>Notes the wanted copies whose pins a machine is about to lose. It can learn of each from any member.</summary>
    public void OnLosingPinList(Machine machine)
    {
        foreach (var content in machine.Repo.Pins)
        {
            if (cluster.Oracle.GetLedger(content) is { IsProtected: true } ledger && cluster.Members.All(ledger.IsKnownTo))
                _unlisted.Add((machine.Repo, content, ledger.Version));
        }
    }

    /// <summary>Runs a collection of the product, and checks that it spares those of these copies that are still allocated.</summary>
    public void CheckCollection(Machine machine, Action collect)
    {
        _unlisted.RemoveAll(copy => copy.Repo == machine.Repo && VolunteerOracle.MayHaveSkipped(machine, copy.Content));
        var kept = _unlisted.FindAll(copy => copy.Repo == machine.Repo && copy.Content.Blocks.All(copy.Repo.HasWhole)
            && cluster.Oracle.GetLedger(copy.Content) is { IsBusy: false } ledger && ledger.Version == copy.Version
            && cluster.Members.All(member => IsAllocated(copy.Content, member)));
        collect();
        foreach (var (repo, content, _) in kept.Where(copy => !copy.Repo.Pins.Contains(copy.Content)))
        {
            cluster.Count("collections beside a lost pin");
            if (!content.Blocks.All(repo.Has))
                cluster.Fail($"check 23: {machine} has collected its intact copy of {content} after losing its list of pins", content);
        }

        bool IsAllocated(Content content, Machine member) =>
            member.Replica?.State.Find(content.Root.Cid) is { } pin ? !pin.IsRemoteFor(machine.Id) : member == machine;
    }

    private bool IsSecured(Content content) => cluster.Machines.Exists(machine => machine.Repo.Secures(content));
}
