using Cluster.Contracts.Api.V1;
using Cluster.Gateway.Clients;
using Cluster.Gateway.PublicApi.Waits;
using Cluster.Hosting.PublicApi;
using Grpc.Core;
using Ipld;
using V1 = Cluster.Contracts.V1;

namespace Cluster.Gateway.PublicApi.Content;

/// <summary>Searches one page of the caller's pins for entries by their names. For one use.</summary>
internal sealed class FileSearch(ServiceClients peer, SearchFilesRequest request)
{
    private const int PinsPerPage = 200;
    private const int ConcurrentPins = 4;
    private const int DefaultEntries = 20;
    private const int MaxEntries = 100;

    private readonly ContentReader _reader = new(peer);
    private readonly string _filter = ListingRequest.CheckFilter(request.Filter, mayBeEmpty: false);
    private readonly int _maxEntries = request.MaxEntries switch
    {
        0 => DefaultEntries,
        > 0 and <= MaxEntries => request.MaxEntries,
        _ => throw ApiStatus.InvalidArgument("max_entries", $"expected a number from 1 to {MaxEntries}"),
    };

    public async Task WriteAsync(IServerStreamWriter<SearchFilesResponse> output, CancellationToken cancellationToken)
    {
        var query = new ListPinsRequest
        {
            PageSize = PinsPerPage,
            PageToken = request.PageToken,
            Order = PinOrder.Newest,
            Owner = request.Owner,
            OmitOldVersions = true,
            OmitSiteContent = true,
        };
        var page = await peer.SendAsync(new PinService.PinServiceClient(peer.Consensus).ListPinsAsync, query, cancellationToken);
        var pins = page.Pins.Where(MayBeDirectory).ToList();
        var statuses = await new PinStatusReader(peer).ReadAsync(pins.Select(static pin => pin.Cid), wait: null, cancellationToken);

        using var ended = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        var running = new Queue<Task<SearchFilesResponse>>();
        try
        {
            for (var next = 0; next < pins.Count || running.Count > 0;)
            {
                for (; next < pins.Count && running.Count < ConcurrentPins; next++)
                    running.Enqueue(SearchAsync(pins[next], statuses[pins[next].Cid], ended.Token));
                if (await running.Dequeue() is var result && (result.Entries.Count > 0 || result.Error.Length > 0))
                    await output.WriteAsync(result, cancellationToken);
            }
        }
        finally
        {
            // Searches are left only after an error, which is the one that the client gets.
            await ended.CancelAsync();
            await Task.WhenAll((IEnumerable<Task>)running).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }

        var end = new SearchFilesResponse { NextPageToken = page.NextPageToken, SearchedCount = page.SearchedCount };
        end.TotalCount = page.TotalCount;
        await output.WriteAsync(end.WithLag(page.MayLag), cancellationToken);
    }

    /// <summary>A direct pin holds only its root, and a shard only some blocks.</summary>
    private static bool MayBeDirectory(Pin pin) =>
        pin is { Type: PinType.Meta } or { Type: PinType.Data, MaxDepth: not 0 }
        && Cid.Parse(pin.Cid).Codec == Multicodec.DagPb && pin.Name != Model.FolderUploads.PinName;

    private async Task<SearchFilesResponse> SearchAsync(Pin pin, PinStatus status, CancellationToken cancellationToken)
    {
        var result = new SearchFilesResponse { Pin = pin };

        // A read would wait for content that the cluster lacks, and would fetch it past every quota.
        if (status.GoodCopies == 0)
        {
            result.Error = status.Found ? "no reachable peer has a whole copy" : "";
            return result;
        }

        var target = new ContentTarget(Cid.Parse(pin.Cid), "", pin.Name) { IsSharded = pin.Type == PinType.Meta };
        var query = new V1.ListingQuery { Recursive = true, Sorted = true, NaturalOrder = true, Filter = _filter, Limit = _maxEntries + 1 };
        try
        {
            await foreach (var entry in _reader.ListAsync(target, query, cancellationToken))
            {
                result.More = result.Entries.Count == _maxEntries;
                if (!result.More)
                    result.Entries.Add(entry);
            }
        }
        catch (RpcException error) when (!cancellationToken.IsCancellationRequested)
        {
            result.Error = error.Status.Detail.Length > 0 ? error.Status.Detail : $"{error.StatusCode}";
        }

        return result;
    }
}
