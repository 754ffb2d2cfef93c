using Cluster.Contracts;
using Cluster.Contracts.Api.V1;
using Cluster.EndToEnd.Tests.Content;
using Google.Protobuf;
using Grpc.Core;
using Grpc.Net.Client;
using static Cluster.EndToEnd.Tests.Content.IpfsContent;
using static Cluster.EndToEnd.Tests.Deltas.BalancedCluster;
using static Cluster.EndToEnd.Tests.Deltas.TusCalls;

namespace Cluster.EndToEnd.Tests.Deltas;

/// <summary>Uploads whose pieces the peers build, through a load balancer that gives each request to another peer.</summary>
[Trait("Category", "Long")]
public sealed class ResumableUploadTests(BalancedCluster peers) : IClassFixture<BalancedCluster>
{
    private const string Endpoint = "/api/v1/tus";
    private const string TwoCopies = """{"pin": {"minCopies": 2, "maxCopies": 2}}""";

    private int FirstPort => peers.Cluster.Peer.RestPort;

    [NginxFact]
    public async Task The_usual_client_continues_after_cuts_and_gets_the_CID_and_the_copies_of_a_plain_add()
    {
        var (key, file) = (await peers.AddUserAsync("--max-bytes 45MB --max-pins 1 cutter"), peers.Write("video", CreateFile(40_000_000)));
        using var tus = new TusCalls(peers.Port, key);

        var options = new { cutEvery = 9_000_000, metadata = new { filename = "Müller.mp4", options = TwoCopies } };
        var run = await tus.RunClientAsync(Endpoint, Path.Combine(peers.Folder, "video"), options);

        Assert.Equal(2, await peers.CountCopiesAsync(run.Cid, file));
        Assert.InRange(run.Cuts, 4, 30);
        Assert.Equal(await HashAsync("video"), run.Cid);
        Assert.Contains("Müller.mp4", await peers.RunAsync(key, "pin ls"));
        Assert.Empty(await ListUploadsAsync(key));
        await peers.ExpectUsageAsync("cutter", file.Length, file.Length + 50_000);
    }

    [NginxFact]
    public async Task A_kill_of_the_peer_costs_no_acknowledged_byte()
    {
        var (file, peer) = (peers.Write("image", CreateFile(100_000_000)), peers.Cluster.Members[2].Peer);
        using var tus = new TusCalls(peer.RestPort, await peers.AddUserAsync("restarter"));
        var options = new { chunkSize = 40_000_001, holdAt = 50_000_000, metadata = new { options = TwoCopies } };

        var run = await tus.RunClientAsync(Endpoint, Path.Combine(peers.Folder, "image"), options, async () =>
        {
            await peer.KillDaemonAsync();
            await peer.StartDaemonAsync();
            peer.Http.DefaultRequestHeaders.Authorization = new("Bearer", peers.AdminKey);
        });

        Assert.Equal([0, 40_000_001, 40_000_001], run.Offsets[..3]);
        Assert.Equal(run.Offsets.Order(), run.Offsets);
        Assert.Equal(await HashAsync("image"), run.Cid);
        Assert.Equal(2, await peers.CountCopiesAsync(run.Cid, file));
        await peers.Cluster.WaitUntilCompleteAsync();
    }

    [NginxFact]
    public async Task Every_import_option_and_length_gives_the_CID_of_a_plain_add()
    {
        using var tus = new TusCalls(peers.Port, peers.AdminKey);
        (string Flags, string Options, int Length)[] variants =
        [
            ("", "", 0), ("", "", 1), ("--cid-version 1", "cidVersion:1", 262_144), ("-w", "wrap:true", 700_000),
            ("--layout trickle -s size-1000", "trickle:true,chunker:'size-1000'", 400_000), ("-s buzhash", "chunker:'buzhash'", 2_000_000),
            ("--cid-version 1 --hash blake2b-256", "cidVersion:1,hash:'blake2b-256'", 600_000),
        ];
        foreach (var (flags, fields, length) in variants)
        {
            var file = peers.Write("variant", CreateFile(length));
            var json = System.Text.RegularExpressions.Regex.Replace(fields, @"(\w+):", "'$1':").Replace('\'', '"');
            var response = await tus.CreateAsync(length, $"{Encode("filename", "variant")},{Encode("options", $"{{{json}}}")}");
            var url = response["Location"];
            foreach (var part in file.Chunk((length / 3) + 1))
                response = await tus.PatchAsync(url, response.Offset, part);

            Assert.Equal((length, await HashAsync($"{flags} variant")), (response.Offset, response["Upload-Cid"]));
        }
    }

    [NginxFact]
    public async Task Many_small_requests_take_few_pieces()
    {
        var (key, file) = (await peers.AddUserAsync("dripper"), peers.Write("drops", CreateFile(40 * 270_000)));
        using var tus = new TusCalls(FirstPort, key);
        var url = (await tus.CreateAsync(file.Length, Encode("options", """{"pin": {"minCopies": 1}}""")))["Location"];

        foreach (var (index, part) in file[..^1].Chunk(270_000).Index())
            Assert.Equal(204, (await tus.PatchAsync(url, index * 270_000, part)).Status);

        Assert.InRange(Assert.Single(await ListUploadsAsync(key)).PieceCount, 1, 18);
        Assert.Equal(await HashAsync("drops"), (await tus.PatchAsync(url, file.Length - 1, file[^1..]))["Upload-Cid"]);
    }

    [NginxFact]
    public async Task Wrong_requests_are_refused_and_lose_nothing()
    {
        var (key, file) = (await peers.AddUserAsync("--max-bytes 1MB careless"), CreateFile(1000));
        using var tus = new TusCalls(peers.Port, key);
        using var other = new TusCalls(peers.Port, await peers.AddUserAsync("neighbour"));
        var url = (await tus.CreateAsync(file.Length, "own AA=="))["Location"];
        await tus.PatchAsync(url, 0, file[..400]);

        Assert.Equal("creation,expiration,termination", (await tus.SendAsync("OPTIONS", Endpoint))["Tus-Extension"]);
        Assert.Equal(409, (await tus.PatchAsync(url, 0, file)).Status);
        Assert.Equal(409, (await tus.PatchAsync(url, 500, file[500..])).Status);
        Assert.Equal(413, (await tus.PatchAsync(url, 400, file)).Status);
        Assert.Equal(413, (await tus.PatchAsync(url, 400, new StalledBody(file, Task.CompletedTask))).Status);
        Assert.Equal(415, (await tus.SendAsync("PATCH", url, new StringContent("x"), ("Upload-Offset", "400"))).Status);
        Assert.Equal(412, (await tus.SendAsync("HEAD", url, null, ("Tus-Resumable", "0.2.2"))).Status);
        Assert.Equal(404, (await other.PatchAsync(url, 400, file[400..])).Status);
        Assert.Equal(404, (await other.SendAsync("DELETE", url)).Status);
        Assert.Equal(403, (await tus.CreateAsync(2_000_000)).Status);
        Assert.Equal(400, (await tus.CreateAsync(-1)).Status);
        Assert.Equal(400, (await tus.CreateAsync(1, Encode("options", """{"chunker": "bogus"}"""))).Status);
        Assert.Equal(404, (await tus.CreateAsync(1, $"{Encode("folder", "none")},{Encode("path", "a")}")).Status);

        var state = await tus.SendAsync("POST", url, null, ("X-HTTP-Method-Override", "HEAD"));
        Assert.Equal((400, "1000", "own AA=="), (state.Offset, state["Upload-Length"], state["Upload-Metadata"]));
        Assert.Equal("no-store", state["Cache-Control"]);
        Assert.InRange((DateTimeOffset.Parse(state["Upload-Expires"], null) - DateTimeOffset.UtcNow).TotalDays, 6, 7);
        Assert.Single(await ListUploadsAsync(key));
        Assert.Equal(204, (await tus.SendAsync("DELETE", url)).Status);
        Assert.Equal(404, (await tus.SendAsync("HEAD", url)).Status);
        await peers.ExpectUsageAsync("careless", 0, 0);
    }

    [NginxFact]
    public async Task A_new_request_ends_a_stalled_one_whose_bytes_are_kept()
    {
        var (file, end) = (peers.Write("stalled", CreateFile(30_000_000)), new TaskCompletionSource());
        using var tus = new TusCalls(FirstPort, peers.AdminKey);
        var url = (await tus.CreateAsync(file.Length, Encode("options", TwoCopies)))["Location"];

        // These are more bytes than the buffers of the connection take, so the peer has read some of them.
        using var body = new StalledBody(file[..25_000_000], end.Task);
        Task stalled = tus.PatchAsync(url, 0, body);
        await body.Sent.Task;
        var offset = (int)(await tus.SendAsync("HEAD", url)).Offset;
        end.SetResult();
        await stalled.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing | ConfigureAwaitOptions.ContinueOnCapturedContext);

        Assert.InRange(offset, 1, 25_000_000);
        Assert.Equal(await HashAsync("stalled"), (await tus.PatchAsync(url, offset, file[offset..]))["Upload-Cid"]);
    }

    [NginxFact]
    public async Task A_piece_that_its_holder_has_lost_is_sent_again()
    {
        var file = peers.Write("lost", CreateFile(500_000));
        using var tus = new TusCalls(FirstPort, peers.AdminKey);
        var holder = peers.Cluster.Members[0];
        var options = $$"""{"cidVersion": 1, "pin": {"minCopies": 1, "preferredPeers": ["{{holder.Id}}"] } }""";
        var url = (await tus.CreateAsync(file.Length, Encode("options", options)))["Location"];
        await tus.PatchAsync(url, 0, file[..100_000]);

        File.Delete(holder.Ipfs.GetBlockFile($"{Ipld.CidPrefix.V1.Sum(Ipld.Multicodec.Raw, file.AsSpan(0, 100_000))}"));

        Assert.Equal(503, (await tus.PatchAsync(url, 100_000, file[100_000..])).Status);
        await peers.UntilAsync(async () => (await tus.SendAsync("HEAD", url)).Offset == 0);
        Assert.Equal(await HashAsync("--cid-version 1 lost"), (await tus.PatchAsync(url, 0, file))["Upload-Cid"]);
    }

    [NginxFact]
    public async Task A_signed_upload_outlives_its_URL_but_not_its_key_and_cannot_leave_its_terms()
    {
        var (key, file) = (await peers.AddUserAsync("shop"), peers.Write("signed", CreateFile(1000)));
        using var tus = new TusCalls(peers.Port);
        var signed = await SignAsync(key, new() { MaxBytes = 1000, Ttl = new() { Seconds = 20 } });
        var metadata = $"{Encode("filename", "form.pdf")},{Encode("options", """{"pin": {"name": "chosen"}}""")}";
        var url = (await tus.CreateAsync(1000, metadata, signed))["Location"];
        var second = (await tus.CreateAsync(9, "", signed))["Location"];
        Assert.Equal(413, (await tus.CreateAsync(1001, "", signed)).Status);

        await peers.UntilAsync(async () => (await tus.CreateAsync(1001, "", signed)).Status == 401);

        var secret = url[url.IndexOf('?')..];
        Assert.Equal(401, (await tus.CreateAsync(1, "", $"/api/v1/upload{secret}")).Status);
        Assert.Equal(401, (await tus.SendAsync("PUT", $"/api/v1/upload{secret}", new StringContent(""))).Status);
        Assert.Equal(401, (await tus.SendAsync("HEAD", second[..second.IndexOf('?')] + secret)).Status);
        var done = await tus.PatchAsync(url, 0, file);
        Assert.Equal((await HashAsync("signed"), "*"), (done["Upload-Cid"], done["Access-Control-Allow-Origin"]));
        Assert.Contains("form.pdf", await peers.RunAsync(key, "pin ls"));

        await peers.RunAsync(peers.AdminKey, "users suspend shop");
        await peers.UntilAsync(async () => (await tus.SendAsync("HEAD", second)).Status == 401);
        await peers.RunAsync(peers.AdminKey, "users resume shop");
        await peers.UntilAsync(async () => (await tus.SendAsync("HEAD", second)).Status == 200);
        await peers.RunAsync(peers.AdminKey, $"keys revoke {key}");
        await peers.UntilAsync(async () => (await tus.SendAsync("HEAD", second)).Status == 401);
    }

    [NginxFact]
    public async Task A_file_for_a_folder_is_finished_when_the_change_is_committed()
    {
        var key = await peers.AddUserAsync("--max-bytes 5MB keeper");
        peers.Write("archive/first", CreateFile(10));
        await peers.RunAsync(key, "add -r --cid-version 1 --rmin 2 --rmax 2 --name archive archive");
        var file = peers.Write("archive/new/scan", CreateFile(1_000_000));
        using var tus = new TusCalls(peers.Port, key);
        var url = (await tus.CreateAsync(file.Length, $"{Encode("folder", "archive")},{Encode("path", "new/scan")}"))["Location"];

        // A directory that takes the path meanwhile makes the change fail.
        await peers.RunAsync(key, "folder mkdir archive/new/scan");
        Assert.Equal(400, (await tus.PatchAsync(url, 0, file)).Status);
        Assert.Equal(file.Length - 1, (await tus.SendAsync("HEAD", url)).Offset);
        await peers.RunAsync(key, "folder rm -r archive/new/scan");
        var done = await tus.PatchAsync(url, file.Length - 1, file[^1..]);

        Assert.Equal(await HashAsync("--cid-version 1 archive/new/scan"), done["Upload-Cid"]);
        Assert.Equal(await HashAsync("--cid-version 1 -r archive"), done["Upload-Folder-Cid"]);
        Assert.Equal(2, await peers.CountCopiesAsync($"{done["Upload-Folder-Cid"]}/new/scan", file));
        Assert.Equal(file.Length, (await tus.SendAsync("HEAD", url)).Offset);
        Assert.DoesNotContain("files for a folder", await peers.RunAsync(key, "pin ls"));
        Assert.Equal(400, (await tus.CreateAsync(1, $"{Encode("folder", "archive")},{Encode("path", "new")}")).Status);

        using var visitor = new TusCalls(peers.Port);
        var signed = await SignAsync(key, new() { MaxBytes = 10, File = new() { Folder = "archive", Path = "inbox/note" } });
        var created = await visitor.CreateAsync(2, Encode("path", "first"), signed);
        var sent = await visitor.PatchAsync(created["Location"], 0, "hi"u8.ToArray());
        Assert.Equal((2, false), (sent.Offset, sent.Headers.ContainsKey("Upload-Folder-Cid")));
        Assert.Equal("hi", await peers.RunAsync(key, "cat archive/inbox/note"));
        Assert.Equal(400, (await visitor.SendAsync("PUT", signed, new StringContent("x"))).Status);
    }

    [NginxFact]
    public async Task A_gRPC_add_continues_at_its_offset_through_another_peer()
    {
        var (file, headers) = (peers.Write("grpc", CreateFile(1_000_000)), Authorize(peers.AdminKey));
        using var first = GrpcChannel.ForAddress(peers.Cluster.Members[0].Peer.Rest);
        using var second = GrpcChannel.ForAddress(peers.Cluster.Members[1].Peer.Rest);
        var uploads = new UploadService.UploadServiceClient(first);
        var id = (await uploads.CreateResumableUploadAsync(new() { SizeBytes = file.Length }, headers)).Id;

        Assert.Equal((300_000, ""), await SendAsync(first, 0, 300_000));
        var error = await Assert.ThrowsAsync<RpcException>(() => SendAsync(second, 0, 1));
        Assert.Equal((StatusCode.Aborted, ErrorCause.OffsetMismatch), (error.StatusCode, error.GetCause()));
        Assert.Equal(300_000, (await uploads.GetResumableUploadAsync(new() { Id = id }, headers)).Offset);
        Assert.Equal((file.Length, await HashAsync("grpc")), await SendAsync(second, 300_000, file.Length));

        async Task<(long, string)> SendAsync(GrpcChannel channel, int start, int end)
        {
            using var call = new ContentService.ContentServiceClient(channel).Add(headers);
            await call.RequestStream.WriteAsync(new() { Upload = id, Offset = start, Data = ByteString.CopyFrom(file, start, 1) });
            foreach (var part in file[(start + 1)..end].Chunk(65_536))
                await call.RequestStream.WriteAsync(new() { Data = ByteString.CopyFrom(part) });
            await call.RequestStream.CompleteAsync();
            var upload = (await call).Upload;
            return (upload.Offset, upload.Cid);
        }
    }

    private static Metadata Authorize(string key) => new() { { "authorization", $"Bearer {key}" } };

    /// <summary>Returns the CID that a plain add gives, without a pin.</summary>
    private async Task<string> HashAsync(string arguments) =>
        ReadCid(await peers.RunAsync(peers.AdminKey, $"add -Q --no-pin --local {arguments}"));

    private async Task<string> SignAsync(string key, CreateUploadUrlRequest request)
    {
        using var channel = GrpcChannel.ForAddress(peers.Cluster.Peer.Rest);
        return (await new UploadService.UploadServiceClient(channel).CreateUploadUrlAsync(request, Authorize(key))).Path;
    }

    private async Task<PendingUpload[]> ListUploadsAsync(string key)
    {
        using var channel = GrpcChannel.ForAddress(peers.Cluster.Peer.Rest);
        return [.. (await new UploadService.UploadServiceClient(channel).ListUploadsAsync(new(), Authorize(key))).Uploads];
    }
}
