using Cluster.Contracts.Api.V1;
using Cluster.Gateway.Clients;
using Cluster.Gateway.Http;
using Grpc.Core;

namespace Cluster.Gateway.PublicApi.Users;

/// <summary>Relays <c>UserService</c> to consensus.</summary>
internal sealed class UserApi(ServiceClients peer, KeyRing keys) : UserService.UserServiceBase
{
    private static readonly TimeSpan RefreshTimeout = TimeSpan.FromSeconds(10);

    public ApiService Service => new(UserService.Descriptor, binder => UserService.BindService(binder, this));

    public override Task<GetCallerResponse> GetCaller(GetCallerRequest request, ServerCallContext context) =>
        ReadAsync(options => peer.Users.GetCallerAsync(request, options), context);

    public override Task<ListUsersResponse> ListUsers(ListUsersRequest request, ServerCallContext context) =>
        ReadAsync(options => peer.Users.ListUsersAsync(request, options), context);

    public override Task<User> CreateUser(CreateUserRequest request, ServerCallContext context) =>
        ChangeAsync(options => peer.Users.CreateUserAsync(request, options), context);

    public override Task<User> UpdateUser(UpdateUserRequest request, ServerCallContext context) =>
        ChangeAsync(options => peer.Users.UpdateUserAsync(request, options), context);

    public override Task<DeleteUserResponse> DeleteUser(DeleteUserRequest request, ServerCallContext context) =>
        ChangeAsync(options => peer.Users.DeleteUserAsync(request, options), context, ServiceClients.ListDeadline);

    public override Task<ListKeysResponse> ListKeys(ListKeysRequest request, ServerCallContext context) =>
        ReadAsync(options => peer.Users.ListKeysAsync(request, options), context);

    public override Task<CreateKeyResponse> CreateKey(CreateKeyRequest request, ServerCallContext context) =>
        ChangeAsync(options => peer.Users.CreateKeyAsync(request, options), context);

    public override Task<Key> RevokeKey(RevokeKeyRequest request, ServerCallContext context) =>
        ChangeAsync(options => peer.Users.RevokeKeyAsync(request, options), context);

    private Task<T> ReadAsync<T>(Func<CallOptions, AsyncUnaryCall<T>> send, ServerCallContext context) =>
        peer.UnaryAsync(context.Method, send, ServiceClients.CallDeadline, context.CancellationToken);

    /// <summary>Makes a change, and returns when it applies to the client's next request.</summary>
    private async Task<T> ChangeAsync<T>(Func<CallOptions, AsyncUnaryCall<T>> send, ServerCallContext context, TimeSpan? timeout = null)
    {
        // The change may end the caller's own access, as the first key does. The response must still arrive.
        context.GetRequest().IgnoreRevocation();
        var response = await peer.UnaryAsync(context.Method, send, timeout ?? ServiceClients.CallDeadline, context.CancellationToken);
        await RefreshKeysAsync(context.CancellationToken);
        return response;
    }

    private async Task RefreshKeysAsync(CancellationToken cancellationToken)
    {
        try
        {
            var (watch, hasMessage) = await peer.OpenAsync(
                "WatchAccess", options => peer.Access.WatchAccess(new(), options), RefreshTimeout, cancellationToken);
            using (watch)
            {
                if (hasMessage)
                    keys.Apply(watch.ResponseStream.Current);
            }
        }
        catch (RpcException) when (!cancellationToken.IsCancellationRequested)
        {
            // The change is made, and its response may hold the only copy of a secret. The KeyWatcher reports the error and catches up.
        }
    }
}
