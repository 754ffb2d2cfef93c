using Cluster.Consensus.PeerCalls;
using Cluster.Contracts;
using Cluster.Pinset;
using Libp2p;
using Api = Cluster.Contracts.Api.V1;
using Caller = Cluster.Contracts.V1.Caller;

namespace Cluster.Consensus.Users;

/// <summary>Suspends a user if the other peers will enforce that, and tells which pins expire meanwhile. Thread-safe.</summary>
public sealed class Suspender(UserAdministration users, KeyUses uses, IPeerCalls calls, PinStore state)
{
    private const int MaxListedPins = 20;

    /// <exception cref="ClusterException">A peer would let the user in, or no administrator would be left.</exception>
    public async Task<Api.SuspendUserResponse> SuspendAsync(
        Caller? caller, Api.SuspendUserRequest request, CancellationToken cancellationToken)
    {
        var unconfirmed = await CheckPeersAsync(caller, UserMapper.CheckName(request.Name), request.Force, cancellationToken);
        var user = await users.SuspendAsync(caller, request.Name, request.ValidateOnly, cancellationToken);
        var response = new Api.SuspendUserResponse { User = user, UnconfirmedPeers = { unconfirmed.Select(static peer => $"{peer}") } };
        AddExpiring(response, cancellationToken);
        return response;
    }

    private static ClusterException Refuse(string problem, IEnumerable<PeerId> peers) =>
        new(ClusterErrorKind.FailedPrecondition, $"{problem}: {string.Join(", ", peers)}");

    /// <summary>Returns the trusted members that have not answered, of which there can be some only by force.</summary>
    private async Task<List<PeerId>> CheckPeersAsync(Caller? caller, string name, bool force, CancellationToken cancellationToken)
    {
        var others = await uses.ListOthersAsync(cancellationToken);
        var results = await calls.CallAllAsync(others, KeyUses.Method, new() { User = name }, cancellationToken);
        var silent = results.Where(static each => !each.Result.Succeeded).Select(static each => each.Peer).ToList();
        if (silent.Count > 0 && !force)
        {
            // A peer that has caught up with no other one cannot tell whether the caller's own key is still valid.
            var needsPassword = !UserAdministration.HasPassword(caller)
                && results.All(static each => each.Result.Error is { Kind: not PeerFailure.Unsupported });
            var named = string.Join(',', silent.Take(UserAdministration.MaxNamedPeers));
            var refusal = Refuse(
                $"some peers may let {name} in, because they do not answer or are too old to check keys. "
                + (needsPassword ? "While no other trusted peer is running, you must sign in with a password to go on. " : "")
                + "If they are upgraded and only switched off, or if passwords protect their APIs, use --force",
                silent);
            (string, object)[] facts = [("peers", named), ("count", silent.Count)];
            refusal = refusal.WithCause(ErrorCause.PeersMayStayOpen, needsPassword ? [.. facts, ("password", "true")] : facts);
            throw ClusterException.Join(refusal, users.FindSuspensionObstacle(caller, name))!;
        }

        return silent;
    }

    private void AddExpiring(Api.SuspendUserResponse response, CancellationToken cancellationToken)
    {
        // The queue drops its latest item, so that the memory does not grow with the number of pins.
        var first = new PriorityQueue<Api.ExpiringPin, long>();
        using var snapshot = state.CreateSnapshot();
        foreach (var request in snapshot.Owned.ListRequests(response.User.Name))
        {
            cancellationToken.ThrowIfCancellationRequested();
            if (request is not { IsHidden: false, Failure.Length: 0, ExpireAt: { IsZero: false, UnixSeconds: var seconds } })
                continue;
            first.Enqueue(new() { Cid = $"{request.Cid}", Name = request.Name, ExpireTime = new() { Seconds = seconds } }, -seconds);
            if (++response.ExpiringCount > MaxListedPins)
                first.Dequeue();
        }

        response.ExpiringPins.Add(first.UnorderedItems.Select(static each => each.Element).OrderBy(static pin => pin.ExpireTime.Seconds));
    }
}
