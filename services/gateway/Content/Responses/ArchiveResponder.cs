using System.Collections.Concurrent;
using System.Text;
using Cluster.Contracts.V1;
using Cluster.Gateway.Content.Holders;
using Cluster.Gateway.Content.Reading;
using Cluster.Gateway.Http;
using Cluster.Web.Routing;
using Ipld;
using Route = Cluster.Web.Routing.Route;

namespace Cluster.Gateway.Content.Responses;

/// <summary>Sends archives and CARs. Each block is hashed and checked for takedowns before any of it is sent. Thread-safe.</summary>
internal sealed class ArchiveResponder(
    HolderFinder holders, HolderClient client, BlockReader blocks, DagWalks walks, Takedowns takedowns, TimeProvider timeProvider)
{
    private const int TarBlockBytes = 512;
    private const int MaxRememberedFolders = 256;

    // A response that has begun cannot say why it breaks off, so the reader's next attempt does.
    private readonly ConcurrentQueue<(Cid Top, string Name)> _tooLargeForZip = new();

    public async Task SendTarAsync(Download download, Cid top, string roots)
    {
        var context = download.Context;
        if (top.Codec is not (Multicodec.Raw or Multicodec.DagPb))
            throw new ContentException(406, $"{top} is neither a file nor a directory: request it with ?format=car");
        var tag = $"W/\"{top}.x-tar\"";
        ContentHeaders.Begin(download, Preconditions.Evaluate(context.RequestHeaders, tag), ResponseFormats.TarType, tag, roots);
        ContentHeaders.SetAttachment(download, $"{top}.tar");
        if (context.Status == 304 || context.Method == "HEAD")
            return;

        await using var body = new ResponseBody(context);
        await walks.RunAsync(download, top, true, takedowns.CreateArchiveCheck(download), async reader =>
        {
            // Another attempt would end at the same name. A text in place of a header makes tar fail, and tells the reader why.
            if (await reader.WriteTarUntilBadNameAsync(top, top.ToString(), body, context.Aborted) is { } error)
                await body.WriteAsync(Encoding.UTF8.GetBytes($"\n{error}\n".PadRight(2 * TarBlockBytes, '\n')), context.Aborted);
        });
        await body.FlushAsync(context.Aborted);
    }

    public async Task SendZipAsync(Download download, Cid top, string roots)
    {
        var context = download.Context;
        var request = download.Request;
        var tag = $"W/\"{top}.zip\"";
        if (top.Codec is not (Multicodec.Raw or Multicodec.DagPb))
            throw new ContentException(406, $"{top} is neither a file nor a directory: request it with ?format=car");
        var name = !request.IsRoot ? UrlPath.ToText(request.Path.TrimEnd('/').Split('/')[^1])
            : request.Name.Length > 0 ? request.Name
            : "files";
        ContentHeaders.Begin(download, Preconditions.Evaluate(context.RequestHeaders, tag), "application/zip", tag, roots);
        ContentHeaders.SetAttachment(download, name + ".zip");
        if (context.Status == 304 || context.Method == "HEAD")
            return;

        // Once the archive has begun, the reader can only be held back, and no longer be asked to come again.
        await context.ReserveFolderAsync(1);
        if (_tooLargeForZip.Contains((top, name)) || !await MayFitZipAsync(download, top, name))
            throw new ContentException(501, ZipLimitException.Reason);
        await using var body = new ResponseBody(context);
        var checkAsync = takedowns.CreateArchiveCheck(download);
        try
        {
            await walks.RunAsync(
                download, top, true, checkAsync, reader => ZipWriter.WriteAsync(reader, top, name, body, ReserveAsync, context.Aborted));
        }
        catch (ZipLimitException error)
        {
            _tooLargeForZip.Enqueue((top, name));
            if (_tooLargeForZip.Count > MaxRememberedFolders)
                _tooLargeForZip.TryDequeue(out _);
            throw new ContentException(501, error.Message);
        }

        await body.FlushAsync(context.Aborted);

        async ValueTask ReserveAsync(long bytes)
        {
            var reserving = context.ReserveFolderAsync(bytes).AsTask();

            // A reader that has to wait should at least have the head of the response.
            await (reserving.IsCompleted ? reserving : Task.WhenAll(reserving, body.FlushAsync(context.Aborted)));
        }
    }

    /// <summary>Relays Kubo's CAR for the reader's path, which also has the blocks that prove the path or its absence.</summary>
    /// <param name="download">The request.</param>
    /// <param name="route">The entry at the end of the path, or the error for an absent one.</param>
    /// <param name="roots">The value of <c>X-Ipfs-Roots</c>.</param>
    public async Task SendCarAsync(Download download, Route route, string roots)
    {
        var context = download.Context;
        var isAbsent = route is not EntryRoute;
        if (await download.ReadWithFallbackAsync(() => OpenCarAsync(download, isAbsent)) is not var (holder, response))
        {
            await BuildCarAsync(download, roots);
            return;
        }

        using var car = new CarBody(response, timeProvider);
        if (!await KuboAnswers.BeginAsync(download, response, roots, timeProvider))
            return;
        context.ResponseHeaders.ContentLength = null;
        await using var body = new ResponseBody(context);
        var checkAsync = takedowns.CreateArchiveCheck(download);
        var contents = route is EntryRoute { Entry.Cid: var top }
            ? new CarCheck([top], GetSelection(download))
            : new CarCheck(route.Blocks, new(DagScope.Block));
        try
        {
            var block = await car.ReadAsync(context.Aborted);
            await CarWriter.WriteHeaderAsync(body, car.Roots, context.Aborted);
            for (; block is var (cid, data); block = await car.ReadAsync(context.Aborted))
            {
                await checkAsync(cid, data);
                contents.Add(cid, data.Span);
                await CarWriter.WriteBlockAsync(body, cid, data, context.Aborted);
            }
        }
        catch (IOException error)
        {
            throw new ContentException(503, $"the CAR of {download.Root} broke off ({error.Message}): try again later");
        }

        if (contents.FindMissing() is { } missing)
        {
            holders.RequestScrub(holder, download.Location.Root);
            throw new ContentException(503, $"the CAR of {download.Root} ended without the block {missing}: try again later");
        }

        await body.FlushAsync(context.Aborted);
    }

    private static Task<IReadOnlyList<Cid>> GetLinksAsync(Cid cid, byte[] block) => Task.FromResult(cid.Codec switch
    {
        Multicodec.DagPb => [.. DagPbNode.Decode(block).Links.Select(static link => link.Cid)],
        Multicodec.DagCbor => DagCbor.Links(block),
        _ => throw new ContentException(501, $"the links of {cid} cannot be read: request its blocks with ?format=raw"),
    });

    private async Task<bool> MayFitZipAsync(Download download, Cid top, string name)
    {
        var fits = true;
        var aborted = download.Context.Aborted;
        if (top.Codec == Multicodec.DagPb
            && FileNode.Parse(top, await blocks.ReadBytesAsync(download, top, aborted)) is { IsDirectory: true } directory)
        {
            await walks.RunAsync(
                download, top, false, null, async reader => fits = await ZipWriter.MayFitAsync(reader, directory, name, aborted));
        }

        return fits;
    }

    private static CarSelection GetSelection(Download download) =>
        CarSelection.Parse(download.Context.GetParameter("dag-scope"), download.Context.GetParameter("entity-bytes"));

    private static bool WantsWholeCar(Download download) =>
        download.Request.Path is "" or "/" && GetSelection(download).Scope == DagScope.All;

    /// <summary>Returns the CAR of a holder's Kubo; null if the content has no such holder.</summary>
    private async Task<(ContentHolder, HttpResponseMessage)?> OpenCarAsync(Download download, bool mayBeAbsent)
    {
        if (!download.HasHolders)
            return null;
        var createRequest = HolderClient.Forward(download.Context, download.Root, download.Request.Path);
        try
        {
            // The Kubo behind another cluster's proxy may have only the first blocks, and would end its CAR there without an error.
            return await client.AskAsync(
                download,
                async (holder, token) => await client.RequireCarAsync(holder, download, token) is { IsCluster: true }
                    ? throw HolderException.CreateIndirect(holder)
                    : await client.OpenAtAsync(holder, download, createRequest(), mayBeAbsent, token),
                download.Context.Aborted);
        }
        catch (ContentException error) when (error.HasHolderWithoutCar && WantsWholeCar(download))
        {
            return null;
        }
    }

    /// <summary>Builds the CAR of a root that no Kubo can export.</summary>
    private async Task BuildCarAsync(Download download, string roots)
    {
        var context = download.Context;
        var root = download.Root;
        if (!WantsWholeCar(download))
            throw new ContentException(501, $"no trusted peer has all of {root}, so only its whole CAR is served: omit path and scope");

        var type = $"{ResponseFormats.CarType}; version=1; order=dfs; dups=n";
        var tag = $"W/\"{root}.car\"";
        ContentHeaders.Begin(download, Preconditions.Evaluate(context.RequestHeaders, tag), type, tag, roots);
        ContentHeaders.SetAttachment(download, $"{root}.car");
        if (context.Status == 304 || context.Method == "HEAD")
            return;
        await using var body = new ResponseBody(context);
        var checkAsync = takedowns.CreateArchiveCheck(download);
        await walks.RunAsync(download, root, true, checkAsync, reader => reader.WriteCarAsync(root, GetLinksAsync, body, context.Aborted));
        await body.FlushAsync(context.Aborted);
    }
}
