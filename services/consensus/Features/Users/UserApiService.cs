using Cluster.Contracts.Api.V1;
using Cluster.Pinset;
using Grpc.Core;

namespace Cluster.Consensus.Users;

/// <summary>The contract <c>ipfscluster.api.v1.UserService</c>. The gateway checks the caller's role and relays it.</summary>
public sealed class UserApiService(UserAdministration users, Suspender suspender, KeyUses uses, PinStore state)
    : UserService.UserServiceBase
{
    public override Task<GetCallerResponse> GetCaller(GetCallerRequest request, ServerCallContext context)
    {
        var caller = context.GetCaller();
        var key = users.Keys.FirstOrDefault(each => each.Id == caller?.KeyId);
        return Task.FromResult(new GetCallerResponse { User = Describe(caller), Key = key?.ToMessage() });
    }

    public override Task<ListUsersResponse> ListUsers(ListUsersRequest request, ServerCallContext context)
    {
        var access = state.Access.Current;
        var all = access.Users.Values.OrderBy(user => user.Name, StringComparer.Ordinal)
            .Select(user => user.ToMessage(state.Owners.GetUsage(user.Name)));
        var removed = UsageReader.ListRemoved(state);
        var response = new ListUsersResponse { Users = { all }, RemovedUsers = { removed }, CredentialsRequired = access.IsClosed };
        return Task.FromResult(response);
    }

    public override Task<ListUsageResponse> ListUsage(ListUsageRequest request, ServerCallContext context) =>
        Task.FromResult(new ListUsageResponse { Users = { UsageReader.List(state) } });

    public override Task<User> CreateUser(CreateUserRequest request, ServerCallContext context) =>
        users.CreateUserAsync(context.GetCaller(), request, context.CancellationToken);

    public override Task<User> UpdateUser(UpdateUserRequest request, ServerCallContext context) =>
        users.UpdateUserAsync(context.GetCaller(), request, context.CancellationToken);

    public override Task<DeleteUserResponse> DeleteUser(DeleteUserRequest request, ServerCallContext context) =>
        users.DeleteUserAsync(context.GetCaller(), request, context.CancellationToken);

    public override Task<SuspendUserResponse> SuspendUser(SuspendUserRequest request, ServerCallContext context) =>
        suspender.SuspendAsync(context.GetCaller(), request, context.CancellationToken);

    public override Task<User> ResumeUser(ResumeUserRequest request, ServerCallContext context) =>
        users.ResumeAsync(context.GetCaller(), request.Name, context.CancellationToken);

    public override async Task<ListKeysResponse> ListKeys(ListKeysRequest request, ServerCallContext context)
    {
        var (user, id) = (SelectUser(context.GetCaller(), request.User), Contracts.KeySecret.ToId(request.Id));

        // The gateway reports a use a moment later, and the list would show the caller's own key as unused.
        if (context.GetCaller() is { KeyId: [_, ..] own })
            uses.Record([own]);
        var (times, unanswered) = await uses.GatherAsync(user, context.CancellationToken);
        var keys = users.Keys.Where(key => (user.Length == 0 || key.User == user) && (id.Length == 0 || key.Id == id || key.Succeeds(id)))
            .OrderBy(key => key.User, StringComparer.Ordinal).ThenBy(key => key.Created).Select(key => key.ToMessage());
        var response = new ListKeysResponse { Keys = { keys }, UnansweredPeers = { unanswered.Select(static peer => $"{peer}") } };
        foreach (var key in response.Keys)
            key.LastUseTime = times.TryGetValue(key.Id, out var seconds) ? new() { Seconds = seconds } : null;
        return response;
    }

    public override Task<RotateKeyResponse> RotateKey(RotateKeyRequest request, ServerCallContext context) =>
        users.RotateKeyAsync(context.GetCaller(), request.Id, context.CancellationToken);

    public override Task<CreateKeyResponse> CreateKey(CreateKeyRequest request, ServerCallContext context) =>
        users.CreateKeyAsync(context.GetCaller(), request, context.CancellationToken);

    public override Task<Key> RevokeKey(RevokeKeyRequest request, ServerCallContext context) =>
        users.RevokeKeyAsync(context.GetCaller(), request.Id, context.CancellationToken);

    private User Describe(Contracts.V1.Caller? caller) => caller is { Role: not Contracts.V1.Role.Unspecified }
        ? users.GetUser(caller.User).ToMessage(state.Owners.GetUsage(caller.User))
        : new User { Name = caller?.User ?? string.Empty, Role = UserRole.Admin, Limits = new() };

    /// <summary>Returns the user whose keys are listed; empty for all.</summary>
    private string SelectUser(Contracts.V1.Caller? caller, string name)
    {
        if (UserAdministration.IsAdministrator(caller))
            return name.Length > 0 ? users.GetUser(name).Name : name;
        return name.Length == 0 || name == caller.User
            ? caller.User
            : throw new ClusterException(ClusterErrorKind.Denied, $"{Contracts.Denials.Forbidden}you can list only your own keys");
    }
}
