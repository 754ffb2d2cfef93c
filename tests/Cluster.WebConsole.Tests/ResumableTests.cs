using Cluster.EndToEnd.Tests.Content;
using Cluster.EndToEnd.Tests.Deltas;
using Cluster.Testing.LocalIpfs;

namespace Cluster.WebConsole.Tests;

/// <summary>Uploads from a browser that continue after a break, by the console and by <c>tus-js-client</c>.</summary>
[Trait("Category", "Long")]
[Collection(nameof(BrowserFixture))]
public sealed class ResumableTests(BrowserFixture browser)
{
    [BrowserFact]
    public async Task A_large_file_on_the_Add_page_continues_after_a_kill_of_the_peer_and_after_a_reload()
    {
        using var files = new TemporaryFiles();
        var path = files.Create("video", (128 << 20) + 1000);
        await using var cluster = await ClusterBuilder.Peers(1).StartAsync();
        await using var tab = await browser.OpenAsync(cluster.Peer);
        tab.ExpectedErrors.AddRange(["net::ERR_", "status of 423", "status of 503"]);
        var offsets = System.Threading.Channels.Channel.CreateUnbounded<(long Offset, IRoute Route)>();
        var isWatching = true;
        await tab.Page.RouteAsync("**/api/v1/tus/*", route => isWatching && route.Request.Method == "PATCH"
            ? offsets.Writer.WriteAsync((long.Parse(route.Request.Headers["upload-offset"], null), route)).AsTask()
            : route.ContinueAsync());

        await UploadAsync();
        await (await ExpectRequestAsync(0)).ContinueAsync();

        // The sizes of the requests follow the speed of the link.
        var second = await ReadRequestAsync();
        await cluster.Peer.KillDaemonAsync();
        await second.Route.ContinueAsync();
        await cluster.Peer.StartDaemonAsync();
        await (await ExpectRequestAsync(second.Offset)).ContinueAsync();
        var third = await ReadRequestAsync();
        Assert.InRange(second.Offset, 1, third.Offset - 1);
        tab.Page.Dialog += (_, dialog) => _ = dialog.AcceptAsync();
        await UploadAsync();
        var last = await ExpectRequestAsync(third.Offset);
        isWatching = false;
        await last.ContinueAsync();

        await tab.SeeAsync("video is pinned.");
        await tab.SeeAsync(await cluster.Ipfs.AddFileAsync(await File.ReadAllBytesAsync(path), "cid-version=1&only-hash=true"));

        async Task UploadAsync()
        {
            await tab.LoadAsync("/add");
            await tab.ChooseFilesAsync("Choose files", path);
            await tab.PressAsync("Upload and pin");
        }

        Task<(long Offset, IRoute Route)> ReadRequestAsync() => offsets.Reader.ReadAsync().AsTask().WaitAsync(BrowserFixture.Timeout);

        async Task<IRoute> ExpectRequestAsync(long offset)
        {
            var request = await ReadRequestAsync();
            Assert.Equal(offset, request.Offset);
            return request.Route;
        }
    }

    [BrowserFact]
    public async Task A_small_file_passes_a_proxy_that_cuts_long_requests()
    {
        Assert.SkipWhen(new ProgramFactAttribute("traefik").Skip is not null, "Needs traefik.");
        using var files = new TemporaryFiles();
        await using var cluster = await ClusterBuilder.Peers(1).StartAsync();
        await using var proxy = await FrontProxy.StartAsync("traefik", cluster.Peer.RestPort, readTimeout: "4s");
        await using var tab = await browser.OpenAsync(cluster.Peer);
        tab.ExpectedErrors.AddRange(["net::ERR_", "status of 499", "status of 50"]);
        var network = await tab.Page.Context.NewCDPSessionAsync(tab.Page);
        await network.SendAsync("Network.enable");
        await network.SendAsync("Network.emulateNetworkConditions", new()
        {
            ["offline"] = false,
            ["latency"] = 0,
            ["downloadThroughput"] = -1,
            ["uploadThroughput"] = 1_000_000,
        });
        var path = files.Create("film", 7_000_000);

        await tab.Page.GotoAsync($"{proxy.Url}/console/add");
        await tab.ChooseFilesAsync("Choose files", path);
        await tab.PressAsync("Upload and pin");

        await tab.SeeAsync(await cluster.Ipfs.AddFileAsync(await File.ReadAllBytesAsync(path), "cid-version=1&only-hash=true"));
    }

    [BrowserFact]
    public async Task A_page_of_another_origin_uploads_to_a_signed_URL_through_a_cut_a_wrong_offset_and_a_restart()
    {
        await NpmInstaller.EnsureAsync(TusCalls.ClientFolder);
        await using var cluster = await ClusterBuilder.Peers(1).WithKeys().StartAsync();
        var peer = cluster.Peer;
        var url = (string)(await peer.CallAsync("UploadService/CreateUploadUrl", new { maxBytes = 5_000_000 }))["url"]!;
        await using var tab = await browser.OpenAsync(peer);
        tab.ExpectedErrors.AddRange(["net::ERR_", "status of 404", "status of 409", "status of 423", "status of 503"]);

        // Any page of another origin will do, unless it asks for a password.
        await tab.Page.GotoAsync(new Uri(cluster.Ipfs.ApiUri, "/").AbsoluteUri);
        await tab.Page.AddScriptTagAsync(new() { Path = Path.Combine(TusCalls.ClientFolder, "node_modules/tus-js-client/dist/tus.js") });
        await tab.Page.ExposeFunctionAsync("stopPeer", peer.KillDaemonAsync);
        await tab.Page.ExposeFunctionAsync("startPeer", () => peer.StartDaemonAsync());

        var seen = await tab.Page.EvaluateAsync<string[]>(
            """
            endpoint => new Promise((resolve, onError) => {
              const [file, seen] = [new Blob([new Uint8Array(5_000_000).map((_, i) => i % 251)]), []];
              let patches = 0;
              new tus.Upload(file, {
                endpoint, onError, chunkSize: 1_000_000, retryDelays: Array(240).fill(500),

                // By default the client gives up on a machine without a network, which the browser reports as offline.
                onShouldRetry: ({ originalResponse }) => [undefined, 409, 423, 503].includes(originalResponse?.getStatus()),
                async onBeforeRequest(request) {
                  const [step, xhr] = [request.getMethod() === 'PATCH' ? ++patches : 0, request.getUnderlyingObject()];
                  if (step === 2) xhr.upload.addEventListener('loadstart', () => { xhr.abort(); xhr.onerror(new Event('error')); });

                  // A second client sends the same bytes first, so that the offset of this request is wrong.
                  if (step === 4) {
                    const offset = Number(request.getHeader('Upload-Offset'));
                    const headers = { 'Tus-Resumable': '1.0.0', 'Upload-Offset': offset };
                    const body = file.slice(offset, offset + 1_000_000, 'application/offset+octet-stream');
                    await fetch(request.getURL(), { method: 'PATCH', headers, body });
                  }
                  if (step === 6) await stopPeer().then(() => xhr.addEventListener('error', () => startPeer()));
                },
                onAfterResponse: (request, response) => seen.push(`${request.getMethod()} ${response.getStatus()}`),
                onSuccess: ({ lastResponse }) => resolve([...seen, lastResponse.getHeader('Upload-Cid')]),
              }).start();
            })
            """,
            url);

        byte[] file = [.. Enumerable.Range(0, 5_000_000).Select(static i => (byte)(i % 251))];
        Assert.Equal(await cluster.Ipfs.AddFileAsync(file, "only-hash=true"), seen[^1]);
        Assert.True(await cluster.Ipfs.HasPinAsync(seen[^1]));
        Assert.Equal((1, 1, 4), (seen.Count("POST 201"), seen.Count("PATCH 409"), seen.Count("PATCH 204")));
    }
}
