using Cluster.Contracts.V1;
using Cluster.Gateway.Clients;
using Google.Protobuf;
using Grpc.Core;
using Api = Cluster.Contracts.Api.V1;

namespace Cluster.Gateway.Folders;

/// <summary>Makes the calls to consensus that concern the folders of the current caller. Thread-safe.</summary>
internal sealed class FolderCalls(ServiceClients peer)
{
    private readonly FolderChangeService.FolderChangeServiceClient _changes = new(peer.Consensus);
    private readonly Api.FolderService.FolderServiceClient _folders = new(peer.Consensus);

    public Task<FoundContent> FindAsync(FindContentRequest request, CancellationToken cancellationToken) =>
        peer.SendAsync(_changes.FindContentAsync, request, cancellationToken);

    public async Task<bool> IsDamagedAsync(Ipld.Cid root, CancellationToken cancellationToken) =>
        (await FindAsync(new() { Name = $"{root}", ChecksDamage = true }, cancellationToken)).IsDamaged;

    public Task<RepeatedChanges> FindRepeatedAsync(FindRepeatedRequest request, CancellationToken cancellationToken) =>
        peer.SendAsync(_changes.FindRepeatedAsync, request, cancellationToken);

    /// <summary>Begins one attempt at a change, under a new ID.</summary>
    public Task<FolderBase> BeginAsync(BeginChangeRequest request, CancellationToken cancellationToken) =>
        WaitAsync(_changes.BeginChangeAsync, new BeginChangeRequest(request) { Id = $"{peer.CreateId():N}" }, cancellationToken);

    public Task<Api.ChangeFolderResponse> CommitAsync(NewVersion version, CancellationToken cancellationToken) =>
        WaitAsync(_changes.CommitVersionAsync, version, cancellationToken);

    public Task EndAsync(EndChangeRequest request, CancellationToken cancellationToken) =>
        peer.SendAsync(_changes.EndChangeAsync, request, cancellationToken);

    public Task RecordAddAsync(RecordAddRequest request, CancellationToken cancellationToken) =>
        WaitAsync(_changes.RecordAddAsync, request, cancellationToken);

    public Task<PurgedVersions> PurgeAsync(PurgeVersionsRequest request, CancellationToken cancellationToken) =>
        WaitAsync(_changes.PurgeVersionsAsync, request, cancellationToken);

    public Task<PurgedUploads> PurgeAsync(PurgeUploadsRequest request, CancellationToken cancellationToken) =>
        WaitAsync(_changes.PurgeUploadsAsync, request, cancellationToken);

    public Task<Api.ListFolderVersionsResponse> ListAsync(Api.ListFolderVersionsRequest request, CancellationToken cancellationToken) =>
        peer.SendAsync(_folders.ListFolderVersionsAsync, request, cancellationToken);

    /// <summary>Sends a call that waits for other peers, each of which has its own time limit.</summary>
    private Task<TResponse> WaitAsync<TRequest, TResponse>(
        Func<TRequest, CallOptions, AsyncUnaryCall<TResponse>> method, TRequest request, CancellationToken cancellationToken)
        where TRequest : IMessage =>
        peer.WhileConsensusAnswersAsync(typeof(TRequest).Name, options => method(request, options), cancellationToken);
}
