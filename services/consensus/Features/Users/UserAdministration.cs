using System.Diagnostics.CodeAnalysis;
using System.Text;
using Cluster.Consensus.Pinning;
using Cluster.Consensus.Replication;
using Cluster.Contracts;
using Cluster.Hosting.Workers;
using Cluster.Model;
using Cluster.Pinset.SystemRecords;
using Libp2p;
using Api = Cluster.Contracts.Api.V1;
using Caller = Cluster.Contracts.V1.Caller;

namespace Cluster.Consensus.Users;

/// <summary>Changes users and keys, one change at a time, and never so that no administrator can sign in. Thread-safe.</summary>
public sealed class UserAdministration(
    IConsensus consensus,
    KnownMembers known,
    PendingRevocations pending,
    ReservedNames reservedNames,
    PinOperations pins,
    PinPlanner planner,
    Func<PeerId, bool> checksKeys,
    TimeProvider timeProvider,
    ILogger logger) : IDisposable
{
    /// <summary>The number of peers that the facts of an error name.</summary>
    internal const int MaxNamedPeers = 5;

    // All keys travel in one message, and are kept in memory.
    private const int MaxRecords = 10_000;
    private const int MaxLabelBytes = 100;

    // A key records all its predecessors. If it forgot some, a thief could escape a revocation by rotating often enough.
    private const int MaxRotations = 500;

    // The gateway waits a minute for the response.
    private static readonly TimeSpan CatchUpTimeout = TimeSpan.FromSeconds(52);

    private readonly SemaphoreSlim _lock = new(1);
    private readonly Leftovers _leftovers = new(consensus, pins);

    /// <summary>The keys that this peer has not revoked.</summary>
    public IEnumerable<ApiKey> Keys => Access.Keys.Where(IsInForce);

    private AccessList Access => consensus.State.Access.Current;

    private DateTimeOffset Now => DateTimeOffset.FromUnixTimeMilliseconds(timeProvider.GetUtcNow().ToUnixTimeMilliseconds());

    /// <summary>Returns whether a caller may act on all users. So may one with a password, and anybody on an open API.</summary>
    public static bool IsAdministrator([NotNullWhen(false)] Caller? caller) => PinScope.FromCaller(caller).MayWritePinset;

    public async Task<Api.User> CreateUserAsync(Caller? caller, Api.CreateUserRequest request, CancellationToken cancellationToken)
    {
        // Outside the lock: a revocation must not wait for a peer that is off.
        planner.ThrowIfFollower();
        var scope = PinScope.FromCaller(caller);
        var unconfirmed = request.AdoptPins ? [] : await reservedNames.ReleaseAsync(scope, request.Name, cancellationToken);
        return await ChangeAsync(caller, AddAsync, cancellationToken);

        async Task<Api.User> AddAsync()
        {
            var user = new User(UserMapper.CheckName(request.Name), UserRole.Pin, Now).Apply(request.Role, request.Limits);
            if (Access.Users.ContainsKey(user.Name))
                throw new ClusterException(ClusterErrorKind.AlreadyExists, $"the user {user.Name} exists: change it with 'users set'")
                    .WithCause(ErrorCause.UserExists, ("user", user.Name));
            if (Access.Users.Count >= MaxRecords)
                throw Rejected($"a cluster has at most {MaxRecords} users: remove some");
            ThrowIfConfusable(user.Name);

            // The time of creation is all that tells this user from a removed namesake.
            while (Access.FindRemoval(user) is not null)
                user = user with { Created = user.Created.AddMilliseconds(1) };
            if (!request.AdoptPins)
                await ClearNameAsync(scope, user.Name, unconfirmed, cancellationToken);
            var follows = !request.AdoptPins && consensus.State.History.Requests.MayHaveOwner(user.Name);
            user = user with { FollowsNamesake = follows, AdoptsPins = request.AdoptPins };
            return await PutAsync(caller, "added", user, cancellationToken);
        }
    }

    public Task<Api.User> UpdateUserAsync(
        Caller? caller, Api.UpdateUserRequest request, CancellationToken cancellationToken) => ChangeAsync(
        caller,
        () =>
        {
            var before = GetUser(request.Name);
            var user = before.Apply(request.Role, request.Limits);
            if (before.Role == UserRole.Admin && user.Role != UserRole.Admin)
                ThrowIfLockedOut(caller, key => key.User == user.Name);
            return PutAsync(caller, "changed", user, cancellationToken);
        },
        cancellationToken);

    /// <summary>Suspends a user, unless that is done already. <see cref="Suspender"/> has checked the other peers.</summary>
    public Task<Api.User> SuspendAsync(Caller? caller, string name, bool validateOnly, CancellationToken cancellationToken) => ChangeAsync(
        caller,
        async () =>
        {
            var user = GetUser(name);
            if (FindSuspensionObstacle(caller, user.Name) is { } obstacle)
                throw obstacle;
            if (user.Suspended is null && !validateOnly)
            {
                user = user with { Suspended = Now };
                await WriteAsync(caller, $"suspended the user {user.Name}", [StateOperation.Put(GetSuspension(user))], cancellationToken);
            }

            return user.ToMessage(consensus.State.Owners.GetUsage(user.Name));
        },
        cancellationToken);

    public Task<Api.User> ResumeAsync(Caller? caller, string name, CancellationToken cancellationToken) => ChangeAsync(
        caller,
        async () =>
        {
            var user = GetUser(name);
            if (user.Suspended is not null)
                await WriteAsync(caller, $"resumed the user {name}", [StateOperation.Remove(GetSuspension(user).Cid)], cancellationToken);
            return (user with { Suspended = null }).ToMessage(consensus.State.Owners.GetUsage(user.Name));
        },
        cancellationToken);

    public async Task<Api.DeleteUserResponse> DeleteUserAsync(
        Caller? caller, Api.DeleteUserRequest request, CancellationToken cancellationToken)
    {
        var owned = await ChangeAsync(caller, () => RemoveUserAsync(caller, request, cancellationToken), cancellationToken);

        // Outside the lock: a revocation must not wait for a million unpins.
        var scope = PinScope.FromCaller(caller);
        await reservedNames.ReleaseIfConnectedAsync(scope, request.Name, cancellationToken);
        await _leftovers.DiscardUploadsAsync(scope, request.Name, cancellationToken);
        var passed = await _leftovers.PassVersionsOnAsync(scope, request.Name, cancellationToken);
        if (!request.Unpin && owned > 0)
            return new() { KeptPins = owned, PassedSiteVersions = passed };
        await _leftovers.ForgetFoldersAsync(scope, request.Name, cancellationToken);

        // Before the unpins, because an interrupted removal can be repeated only while pins are left.
        await _leftovers.RelabelAsync(request.Name, cancellationToken);
        var removed = request.Unpin ? await _leftovers.UnpinAsync(scope, request.Name, cancellationToken) : 0;
        return new() { RemovedPins = removed, PassedSiteVersions = passed };
    }

    public Task<Api.CreateKeyResponse> CreateKeyAsync(
        Caller? caller, Api.CreateKeyRequest request, CancellationToken cancellationToken) =>
        ChangeAsync(caller, () => AddKeyAsync(caller, request, cancellationToken), cancellationToken);

    /// <summary>Replaces a key; with an empty ID, that of the caller.</summary>
    public Task<Api.RotateKeyResponse> RotateKeyAsync(Caller? caller, string id, CancellationToken cancellationToken) => ChangeAsync(
        caller,
        async () =>
        {
            var old = GetRotatableKey(caller, id.Length > 0 ? KeySecret.ToId(id) : caller?.KeyId);
            var secret = KeySecret.Create();
            var key = old with { Hash = KeySecret.Hash(secret), Created = Now, Predecessors = old.Predecessors + old.Id };
            StateOperation[] operations = [StateOperation.Put(key.ToPin()), StateOperation.Remove(old.ToPin().Cid)];
            await WriteAsync(caller, $"rotated the key {old.Id} of {key.User} to {key.Id}", operations, cancellationToken);
            return new Api.RotateKeyResponse { Key = key.ToMessage(), Secret = secret };
        },
        cancellationToken);

    /// <summary>Revokes a key with its successors. That only takes rights away, so it needs no other peer.</summary>
    public async Task<Api.Key> RevokeKeyAsync(Caller? caller, string id, CancellationToken cancellationToken)
    {
        planner.ThrowIfFollower();
        var wasClosed = Access.IsClosed;
        try
        {
            if (await CatchUpAsync(cancellationToken) == PeerContact.Current || !consensus.HasExplicitPeerset)
                return await ChangeInTurnAsync(caller, wasClosed, CommitAsync, cancellationToken);
        }
        catch (ClusterException error) when (error.Kind == ClusterErrorKind.Unavailable && consensus.HasExplicitPeerset)
        {
            UsersLog.RevocationNotCommitted(logger, error.Message);
        }

        // Raft commits nothing without a leader.
        return await ChangeInTurnAsync(caller, wasClosed, RevokeLocallyAsync, cancellationToken);

        async Task<Api.Key> CommitAsync()
        {
            var key = GetRevocableKey(caller, id);
            await WriteAsync(caller, $"revoked the key {key.Id} of {key.User}", RevocationRule.Plan(Access, key, Now), cancellationToken);
            return key.ToMessage();
        }

        Task<Api.Key> RevokeLocallyAsync()
        {
            var key = GetRevocableKey(caller, id);
            pending.Add(key.FirstId, caller?.User, PinScope.FromCaller(caller).KeyId);
            LogChange(caller, $"revoked the key {key.Id} of {key.User} on this peer");
            var message = key.ToMessage();
            message.RevocationPending = true;
            return Task.FromResult(message);
        }
    }

    /// <exception cref="ClusterException">There is no such user.</exception>
    public User GetUser(string name) => Access.Users.GetValueOrDefault(UserMapper.CheckName(name))
        ?? throw new ClusterException(ClusterErrorKind.NotFound, $"there is no user {name}: see 'users ls' and 'users add'")
            .WithCause(ErrorCause.UserNotFound, ("user", name));

    public void Dispose() => _lock.Dispose();

    internal static bool HasPassword(Caller? caller) => caller is { Role: Contracts.V1.Role.Unspecified };

    /// <summary>Logs a completed handover, and has every peer record its audit event.</summary>
    internal Task RecordHandoverAsync(Caller? caller, string giver, string receiver, CancellationToken cancellationToken) => WriteAsync(
        caller,
        $"handed the pins, folders and sites of {giver} over to {receiver}",
        [StateOperation.Put(new LastHandover(giver, receiver, Now).ToPin())],
        cancellationToken);

    /// <summary>Returns the refusal of a suspension that no force overrides; null if there is none.</summary>
    internal ClusterException? FindSuspensionObstacle(Caller? caller, string name) => Access.IsClosed
        ? FindLockout(caller, key => key.User == name)
        : Rejected("the APIs are open to everybody, so a suspension would stop nobody: create an administrator's key first");

    private static ClusterException Rejected(string text) => new(ClusterErrorKind.FailedPrecondition, text);

    private static bool IsLastingAdminKey(ApiKey key, User user) =>
        key.Expires is null && user is { Role: UserRole.Admin, Suspended: null };

    private static Pin GetSuspension(User user) => new Suspension(user.Name, user.Created, user.Suspended!.Value).ToPin();

    private static ClusterException UnknownKey() =>
        new(ClusterErrorKind.NotFound, ErrorCause.KeyNotFound, "there is no key with this ID: see 'keys ls'");

    private bool IsInForce(ApiKey key) => !pending.Current.Ids.Contains(key.FirstId);

    /// <summary>Makes sure that a new user gets nothing of a removed one with the same name.</summary>
    private async Task ClearNameAsync(PinScope scope, string name, PeerId[] unconfirmed, CancellationToken cancellationToken)
    {
        const string Choices = "pass them on with 'users handover', or give them to the new user with --adopt-pins";
        var state = consensus.State;
        if (state.Owners.GetUsage(name).Pins is > 0 and var kept)
        {
            throw Rejected($"a removed user named {name} has left {kept} pins, which the new user could read. Choose another "
                + $"name, remove them with 'users rm --unpin {name}', {Choices}")
                .WithCause(ErrorCause.UserLeftPins, ("user", name), ("count", kept));
        }

        if (state.Sites.Current.Sites.FirstOrDefault(each => each.Owner == name) is { } site)
        {
            throw Rejected($"a removed user named {name} has left sites, such as {site.Name}, which the new user could change. Choose "
                + $"another name, remove them with 'sites rm', {Choices}")
                .WithCause(ErrorCause.UserLeftContent, ("user", name), ("site", site.Name));
        }

        if (reservedNames.Contains(name))
        {
            throw Rejected($"some peers may still accept the keys of a removed user named {name}, and the new user could read the pins "
                + "that they take. Choose another name, or try again when every trusted peer is running or drained"
                + (unconfirmed.Length > 0 ? $". These do not answer: {string.Join(", ", unconfirmed.Take(MaxNamedPeers))}" : ""));
        }

        // An earlier release, an interrupted removal or a peer that was cut off can have left these.
        await _leftovers.DiscardChargedUploadsAsync(scope, name, cancellationToken);
        await _leftovers.PassVersionsOnAsync(scope, name, cancellationToken);
        if (UsageReader.HasContent(state, name))
        {
            throw Rejected($"a removed user named {name} has left earlier versions of its pins or sites. They end by themselves while "
                + "a majority of the peers is up. Try again then, choose another name, or give them to the new user with --adopt-pins")
                .WithCause(ErrorCause.UserLeftContent, ("user", name));
        }

        // Folders outlast kept pins that have expired or were unpinned one by one.
        await _leftovers.ForgetFoldersAsync(scope, name, cancellationToken);
    }

    /// <summary>An administrator who mixes up two such names would give a key or pins to the wrong person.</summary>
    private void ThrowIfConfusable(string name)
    {
        var names = Access.Users.Keys.Concat(UsageReader.ListRemoved(consensus.State).Select(static user => user.Name));
        if (names.FirstOrDefault(other => other != name && other.Equals(name, StringComparison.OrdinalIgnoreCase)) is { } similar)
            throw new ClusterException(ClusterErrorKind.AlreadyExists, $"{name} differs from {similar} only in case: choose another name");
    }

    private ApiKey GetRevocableKey(Caller? caller, string text)
    {
        // The text may be a secret, so it is not repeated.
        var id = KeySecret.ToId(text);
        var key = Access.FindKeyOrSuccessors(id).FirstOrDefault(each => IsAdministrator(caller) || each.User == caller.User)
            ?? throw UnknownKey();
        if (Access.Users.GetValueOrDefault(key.User)?.Role == UserRole.Admin)
            ThrowIfLockedOut(caller, each => each.FirstId == key.FirstId);
        return key;
    }

    private ApiKey GetRotatableKey(Caller? caller, string? id)
    {
        if (string.IsNullOrEmpty(id))
            throw UserMapper.Invalid("this call was made without a key: give the ID of the key to rotate");

        // A thief would otherwise get the successor of another key, which outlasts the revocation of the stolen one.
        if (!IsAdministrator(caller) && id != caller.KeyId)
            throw new ClusterException(ClusterErrorKind.Denied, $"{Denials.Forbidden}you can rotate only the key that you are using");
        var key = Access.FindKey(id) is { } found && IsInForce(found) ? found : throw UnknownKey();
        var obstacle = key.Expires <= Now ? "has expired"
            : key.Rotations >= MaxRotations ? $"was rotated {MaxRotations} times"
            : null;
        return obstacle is null ? key : throw Rejected($"this key {obstacle}: an administrator can make a new one with 'keys create'")
            .WithCause(ErrorCause.KeyNotRotatable);
    }

    /// <summary>Makes a change in its turn, after the peer has caught up and has checked the caller again.</summary>
    internal async Task<T> ChangeAsync<T>(Caller? caller, Func<Task<T>> change, CancellationToken cancellationToken)
    {
        planner.ThrowIfFollower();
        var wasClosed = Access.IsClosed;

        // Another peer may have revoked the caller's key. A password is this peer's own, so it needs no other peer.
        if (await CatchUpAsync(cancellationToken) != PeerContact.Current && !HasPassword(caller)
            && await HasOtherMembersAsync(cancellationToken))
        {
            throw new ClusterException(
                ClusterErrorKind.Unavailable,
                "this peer has not caught up with its cluster, so it cannot change users or create keys. Start another peer and try again. "
                + "If the others are gone for good, say so with 'peers drain NAME...'; 'health summary' lists them. "
                + "A password from basic_auth_credentials needs no other peer, and neither does 'keys revoke'")
                .WithCause(ErrorCause.NotCaughtUp);
        }

        return await ChangeInTurnAsync(caller, wasClosed, change, cancellationToken);
    }

    /// <summary>Makes a change while no other one runs, if the caller still has the right.</summary>
    private async Task<T> ChangeInTurnAsync<T>(Caller? caller, bool wasClosed, Func<Task<T>> change, CancellationToken cancellationToken)
    {
        await _lock.WaitAsync(cancellationToken);
        try
        {
            ThrowIfAccessEnded(caller, wasClosed);
            return await change();
        }
        finally
        {
            _lock.Release();
        }
    }

    private async Task<PeerContact> CatchUpAsync(CancellationToken cancellationToken)
    {
        using var deadline = new Deadline(CatchUpTimeout, timeProvider, cancellationToken);
        try
        {
            return await consensus.CatchUpWithPeersAsync(deadline.Token);
        }
        catch (OperationCanceledException) when (!cancellationToken.IsCancellationRequested)
        {
            return PeerContact.None;
        }
    }

    /// <summary>The peerstore alone does not tell: it also has peers that never ran, and those of other clusters on the LAN.</summary>
    private async Task<bool> HasOtherMembersAsync(CancellationToken cancellationToken) =>
        (await known.GetQuorumAsync(cancellationToken)).Members.Count > 1;

    /// <summary>Checks the caller again, because the gateway has admitted it by the keys from before the peer caught up.</summary>
    private void ThrowIfAccessEnded(Caller? caller, bool wasClosed)
    {
        var revoked = pending.Current.Ids;
        var access = Access;
        if (caller is null && access.IsClosed && !wasClosed)
            throw new ClusterException(ClusterErrorKind.Denied, $"{Denials.Forbidden}the cluster requires credentials now");
        if (caller is not { KeyId.Length: > 0 })
            return;
        var user = access.FindKey(caller.KeyId) is { } key && !revoked.Contains(key.FirstId) ? access.Users[key.User] : null;
        if (user is null || (IsAdministrator(caller) && user.Role != UserRole.Admin))
            throw new ClusterException(ClusterErrorKind.Denied, $"{Denials.Forbidden}the key is revoked, or no longer an administrator's");
        if (user.Suspended is not null)
            throw new ClusterException(ClusterErrorKind.Denied, $"{Denials.Forbidden}{user.Name} is suspended");
    }

    private async Task<Api.User> PutAsync(Caller? caller, string verb, User user, CancellationToken cancellationToken)
    {
        await WriteAsync(caller, $"{verb} the user {user.Name} ({user.Role})", [StateOperation.Put(user.ToPin())], cancellationToken);
        return user.ToMessage(consensus.State.Owners.GetUsage(user.Name));
    }

    private async Task<Api.CreateKeyResponse> AddKeyAsync(
        Caller? caller, Api.CreateKeyRequest request, CancellationToken cancellationToken)
    {
        var user = GetUser(request.User);
        var secret = KeySecret.Create();
        var isFirst = !Access.IsClosed;
        if (Encoding.UTF8.GetByteCount(request.Label) > MaxLabelBytes || request.Label.Any(char.IsControl))
            throw UserMapper.Invalid($"a label has at most {MaxLabelBytes} bytes and no control characters");
        if (request.Ttl is { Seconds: 0, Nanos: 0 })
            throw UserMapper.Invalid("the lifetime of a key must be positive: give none for a key that never expires");
        if (Access.Keys.Count >= MaxRecords)
            throw Rejected($"a cluster has at most {MaxRecords} keys: revoke expired ones");
        var key = new ApiKey(KeySecret.Hash(secret), user.Name, user.Created, Now)
        {
            Label = request.Label,
            Expires = request.Ttl is { } ttl ? Now + UserMapper.ToWholeSeconds(ttl, "the lifetime of a key") : null,
        };
        if (isFirst && !HasPassword(caller) && !IsLastingAdminKey(key, user))
        {
            throw Rejected("the first key closes all APIs, so it must be an administrator's and must not expire: "
                + "run 'users add --role admin NAME' and 'keys create NAME' first")
                .WithCause(ErrorCause.AdminKeyNeeded);
        }

        var members = await consensus.PeersAsync(cancellationToken);
        string[] others = [.. members.Where(peer => consensus.IsTrusted(peer) && !checksKeys(peer)).Select(peer => peer.ToString())];
        if (isFirst && others.Length > 0 && !request.Force)
        {
            throw Rejected("the APIs of some peers may stay open, because they are down or too old to check keys. Start or upgrade them, "
                + $"or give them passwords and use --force: {string.Join(", ", others)}")
                .WithCause(ErrorCause.PeersMayStayOpen, ("peers", string.Join(',', others.Take(MaxNamedPeers))), ("count", others.Length));
        }

        StateOperation[] closing = isFirst ? [StateOperation.Put(AccessRecordCodec.CreateClosingPin())] : [];
        StateOperation[] operations = [StateOperation.Put(key.ToPin()), .. closing];
        await WriteAsync(caller, $"created the key {key.Id} of {user.Name}", operations, cancellationToken);
        return new() { Key = key.ToMessage(), Secret = secret, First = isFirst, UnprotectedPeers = { others } };
    }

    /// <returns>The number of the user's pins.</returns>
    private async Task<long> RemoveUserAsync(Caller? caller, Api.DeleteUserRequest request, CancellationToken cancellationToken)
    {
        if (request is { Unpin: true, KeepPins: true })
            throw UserMapper.Invalid("give --unpin or --keep-pins, not both");
        var owned = consensus.State.Owners.GetUsage(UserMapper.CheckName(request.Name)).Pins;

        if (consensus.State.Sites.Current.Sites.FirstOrDefault(each => each.Owner == request.Name) is { } site)
        {
            throw Rejected($"{site.Owner} owns the site {site.Name}: give it away with 'users handover', or remove it with 'sites rm'")
                .WithCause(ErrorCause.UserOwnsSite, ("user", site.Owner), ("site", site.Name));
        }

        // The pins were kept, or their removal was interrupted.
        if (request is { Unpin: true, OpenApis: false } && !Access.Users.ContainsKey(request.Name)
            && UsageReader.HasContent(consensus.State, request.Name))
        {
            return owned;
        }

        var user = GetUser(request.Name);
        if (owned > 0 && request is { Unpin: false, KeepPins: false })
            throw Rejected($"{user.Name} has {owned} pins: give --unpin to remove them (content that others pinned stays), or --keep-pins")
                .WithCause(ErrorCause.UserHasPins, ("user", user.Name), ("count", owned));
        if (!request.OpenApis)
            ThrowIfLockedOut(caller, key => key.User == user.Name);
        else if (Access.Users.Count > 1)
            throw Rejected("the APIs can be opened only with the last user: remove the others first");
        List<StateOperation> operations = [.. RevocationRule.Plan(Access, user, Now)];
        if (user.Suspended is not null)
            operations.Add(StateOperation.Remove(GetSuspension(user).Cid));
        if (request.OpenApis)
            operations.Add(StateOperation.Remove(AccessRecordCodec.CreateClosingPin().Cid));
        operations.AddRange(await reservedNames.PlanReservationAsync(user.Name, Now, cancellationToken));
        await WriteAsync(caller, $"removed the user {user.Name}", [.. operations], cancellationToken);
        return owned;
    }

    private void ThrowIfLockedOut(Caller? caller, Func<ApiKey, bool> isLost)
    {
        if (FindLockout(caller, isLost) is { } lockout)
            throw lockout;
    }

    private ClusterException? FindLockout(Caller? caller, Func<ApiKey, bool> isLost)
    {
        var users = Access.Users;
        var lasting = Keys.Where(key => users.TryGetValue(key.User, out var user) && IsLastingAdminKey(key, user)).ToArray();
        return lasting.Length > 0 && lasting.All(isLost) && !HasPassword(caller)
            ? Rejected("no administrator would have a key that does not expire: create another one first")
                .WithCause(ErrorCause.LastAdminKey)
            : null;
    }

    private async Task WriteAsync(Caller? caller, string change, StateOperation[] operations, CancellationToken cancellationToken)
    {
        await pins.WriteAsync(PinScope.FromCaller(caller).ForCheckedRecord(), operations[0].Cid, operations, cancellationToken);
        LogChange(caller, change);
    }

    private void LogChange(Caller? caller, string change) =>
        UsersLog.AccessChanged(logger, caller?.User ?? "a client without credentials", change);
}
