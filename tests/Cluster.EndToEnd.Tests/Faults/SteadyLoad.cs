using System.Collections.Concurrent;
using System.Text.Json.Nodes;
using Cluster.EndToEnd.Tests.Clusters;
using Cluster.EndToEnd.Tests.Content;

namespace Cluster.EndToEnd.Tests.Faults;

/// <summary>Adds files with two copies and collects garbage, on random members and whatever their state, until it is disposed.</summary>
internal sealed class SteadyLoad : IAsyncDisposable
{
    private readonly HttpClient _http = new() { Timeout = TimeSpan.FromSeconds(20) };
    private readonly PeriodicTimer _addTimer = new(TimeSpan.FromMilliseconds(400));
    private readonly PeriodicTimer _collectionTimer = new(TimeSpan.FromSeconds(1));
    private readonly Task _running;
    private volatile ClusterMember[] _members;

    public SteadyLoad(IEnumerable<ClusterMember> members)
    {
        _members = [.. members];
        _running = Task.WhenAll(RepeatAsync(_addTimer, AddAsync), RepeatAsync(_collectionTimer, CollectGarbageAsync));
    }

    public ConcurrentQueue<(string Cid, byte[] Bytes)> Acknowledged { get; } = new();

    /// <summary>Errors of requests. They are expected during a fault: only an acknowledgement promises anything.</summary>
    public ConcurrentQueue<string> Errors { get; } = new();

    public int Collections { get; private set; }

    public void SetMembers(IEnumerable<ClusterMember> members) => _members = [.. members];

    public async ValueTask DisposeAsync()
    {
        _addTimer.Dispose();
        _collectionTimer.Dispose();
        await _running;
        _http.Dispose();
    }

    private async Task RepeatAsync(PeriodicTimer timer, Func<ClusterMember, Task> request)
    {
        while (await timer.WaitForNextTickAsync())
        {
            try
            {
                await request(_members.Shuffle().First());
            }
            catch (Exception error) when (error is HttpRequestException or TaskCanceledException or System.Net.Sockets.SocketException)
            {
                Errors.Enqueue(error.Message);
            }
        }
    }

    private async Task AddAsync(ClusterMember member)
    {
        // The members differ in free space, and each is to hold copies.
        var preferred = string.Join(',', _members.Shuffle().Take(2).Select(holder => holder.Id));
        var target = $"add?replication-min=2&replication-max=2&chunker=size-16384&user-allocations={preferred}";
        var file = IpfsContent.CreateFile(50_000);
        using var body = new MultipartFormDataContent { { new ByteArrayContent(file), "file", "file" } };
        var text = await PostAsync(new Uri(member.Peer.Rest, target), body);
        Acknowledged.Enqueue((JsonNode.Parse(text)!["cid"]!.GetValue<string>(), file));
    }

    private async Task CollectGarbageAsync(ClusterMember member)
    {
        await PostAsync(new Uri(member.Ipfs.ApiUri, "repo/gc"), null);
        Collections++;
    }

    private async Task<string> PostAsync(Uri target, HttpContent? body)
    {
        using var response = await _http.PostAsync(target, body);
        var text = await response.Content.ReadAsStringAsync();
        var error = response.TrailingHeaders.TryGetValues("X-Stream-Error", out var values) ? string.Concat(values) : string.Empty;
        return response.IsSuccessStatusCode && error.Length == 0 ? text : throw new HttpRequestException(error.Length > 0 ? error : text);
    }
}
