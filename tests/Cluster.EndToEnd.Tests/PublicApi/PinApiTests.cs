using Cluster.Contracts.Api.V1;
using Cluster.EndToEnd.Tests.Content;
using Google.Protobuf;
using Grpc.Core;

namespace Cluster.EndToEnd.Tests.PublicApi;

[Collection(KeyedClusterCollection.Name)]
public sealed class PinApiTests(KeyedClusterFixture peers)
{
    private PinService.PinServiceClient Pins => new(peers.As("root"));

    private ContentService.ContentServiceClient Content => new(peers.As("root"));

    [KuboFact]
    public async Task A_folder_is_read_as_entries_as_ranges_and_as_a_car_that_adds_again()
    {
        var file = IpfsContent.CreateFile();
        var cid = await AddAsync(
            new() { Options = new() { Wait = new() }, Path = "d/a", Data = ByteString.CopyFrom(file) },
            new() { Path = "d/empty", Type = EntryType.Directory },
            new() { Path = "d/link", Type = EntryType.Symlink, Data = ByteString.CopyFromUtf8("a") });

        var entries = await Content.ListDirectory(new() { Cid = cid }).ResponseStream.ReadAllAsync().ToListAsync();
        Assert.Equal(["a File", "empty Directory", "link Symlink"], entries.Select(entry => $"{entry.Name} {entry.Type}").Order());
        Assert.Equal(file[300_000..300_010], await ReadAsync(new() { Cid = cid, Path = "a", Offset = 300_000, Length = 10 }));
        await AssertFailsAsync(StatusCode.NotFound, ReadAsync(new() { Cid = cid, Path = "b" }));
        await AssertFailsAsync(StatusCode.FailedPrecondition, ReadAsync(new() { Cid = cid }));
        var car = ByteString.CopyFrom(await ReadAsync(new() { Cid = cid, Car = true }));
        Assert.Equal(cid, await AddAsync(new AddRequest { Options = new() { Car = true }, Path = "d.car", Data = car }));
        var inner = await Pins.CreatePinAsync(new() { Cid = $"/ipfs/{cid}/a", Wait = new() });
        Assert.Equal((entries.Single(entry => entry.Name == "a").Cid, 2), (inner.Cid, inner.Status.GoodCopies));
    }

    [KuboFact]
    public async Task A_pin_shows_its_progress_then_its_size_and_last_verification()
    {
        var (daemon, file) = (peers.Cluster.Members[0].Ipfs, IpfsContent.CreateFile());
        var cid = await daemon.AddFileAsync(file, "pin=false");
        var leaf = System.Text.Json.Nodes.JsonNode.Parse(await daemon.CallAsync($"dag/get?arg={cid}"))!["Links"]![2]!["Hash"]!["/"];
        await daemon.CallAsync($"block/rm?arg={leaf}");
        var request = new CreatePinRequest { Cid = cid, Options = new() { MinCopies = 2 }, Wait = new() { Timeout = new() } };

        var error = await AssertFailsAsync(StatusCode.DeadlineExceeded, Pins.CreatePinAsync(request).ResponseAsync);
        Assert.Contains("has 0 of 2 copies and stays in the pinset", error);
        await UntilAsync(cid, copy => copy is { State: PinCopyState.Pinning, FetchedBlocks: > 0, Attempts: > 0, ProgressTime: not null });

        await daemon.AddFileAsync(file, "pin=false");
        Assert.Null((await Pins.BatchRetryPinsAsync(new() { Cids = { cid }, Wait = new() })).Results[0].Error);
        await Pins.RetryPinAsync(new() { Cid = cid });
        var pin = await UntilAsync(cid, copy => copy is { State: PinCopyState.Pinned, VerifyTime: not null });
        Assert.InRange(pin.Status.SizeBytes, file.Length, file.Length + 1000);
        Assert.Equal("root", pin.Author);

        await Pins.DeletePinAsync(new() { Cid = cid, Wait = new() });
        await AssertUnpinnedAsync([cid]);
    }

    [KuboFact]
    public async Task Ctl_names_the_line_that_its_wait_has_missed_and_exits_with_62()
    {
        var missing = await peers.Cluster.Members[0].Ipfs.AddFileAsync(IpfsContent.CreateFile(), "only-hash=true");

        var output = await peers.RunAsync("root", $"echo {missing} | ctl pin add --from - -r 1 --wait --wait-timeout 100ms", 62);

        Assert.Matches("line 1: .* has 0 of 1 copies and stays in the pinset", output);
        await Pins.DeletePinAsync(new() { Cid = missing, Wait = new() });
    }

    [KuboFact]
    public async Task Sharded_content_has_the_copies_of_its_shards()
    {
        await File.WriteAllBytesAsync(Path.Combine(peers.Folder, "large"), IpfsContent.CreateFile());
        await peers.RunAsync("root", """
            curl -fsS -H "authorization: Bearer $CLUSTER_API_KEY" -F "file=@$FOLDER/large" \
              "https://$PEER/add?name=large&shard=true&shard-size=300000&replication-min=2&replication-max=2"
            """);
        var root = Assert.Single(await ListAsync(Pins, new() { Name = "large", Types_ = { PinType.Meta } }));

        await Eventually.HoldsAsync(TimeSpan.FromMinutes(2), async () =>
        {
            var status = (await Pins.GetPinAsync(new() { Cid = root.Cid })).Status;
            return status is { GoodCopies: 2, NeededCopies: 2, SizeBytes: >= 600_000 } ? null : status.ToString();
        }, peers.Cluster.Logs);

        var shards = await ListAsync(Pins, new() { Types_ = { PinType.Shard } });
        await Pins.DeletePinAsync(new() { Cid = root.Cid, Wait = new() });
        await AssertUnpinnedAsync([.. shards.Select(shard => shard.Cid)]);
    }

    [KuboFact]
    public async Task A_user_of_the_role_pin_reaches_only_its_own_pins()
    {
        var (anna, ben) = (new PinService.PinServiceClient(peers.As("anna")), new PinService.PinServiceClient(peers.As("ben")));
        var (hers, shared, his) = (InlineCids.Create(31, 0), InlineCids.Create(31, 1), InlineCids.Create(31, 2));
        foreach (var (user, cid, name) in new[] { (anna, hers, "a1"), (anna, shared, "a2"), (ben, shared, "b2"), (ben, his, "b1") })
            await user.CreatePinAsync(new() { Cid = cid, Options = new() { Name = name } });

        Assert.Equal(["b1", "b2"], (await ListAsync(ben, new() { Order = PinOrder.Name })).Select(pin => pin.Name));
        Assert.Equal(["b1", "b2"], (await ListAsync(Pins, new() { Owner = "ben" })).Select(pin => pin.Name).Order());
        Assert.Empty(await ListAsync(ben, new() { Owner = "anna" }));
        Assert.Equal(["ben"], (await ben.GetPinAsync(new() { Cid = shared })).Owners);
        Assert.Equal(["anna", "ben"], (await Pins.GetPinAsync(new() { Cid = shared })).Owners);
        Assert.Equal([false, true], (await ben.BatchGetPinStatusesAsync(new() { Cids = { hers, shared } })).Statuses.Select(s => s.Found));
        await AssertFailsAsync(StatusCode.NotFound, ben.GetPinAsync(new() { Cid = hers }).ResponseAsync);
        await AssertFailsAsync(StatusCode.NotFound, ben.RetryPinAsync(new() { Cid = hers }).ResponseAsync);
        await AssertFailsAsync(StatusCode.NotFound, ben.DeletePinAsync(new() { Cid = hers }).ResponseAsync);
        using var read = new ContentService.ContentServiceClient(peers.As("ben")).ReadContent(new() { Cid = hers });
        await AssertFailsAsync(StatusCode.NotFound, read.ResponseStream.MoveNext());
    }

    [KuboFact]
    public async Task Ctl_pins_a_list_filters_it_and_unpins_what_it_has_listed()
    {
        var rows = Enumerable.Range(0, 12).Select(i => $"list {i};{InlineCids.Create(32, i)}\r\n");
        await File.WriteAllTextAsync(Path.Combine(peers.Folder, "list.csv"), "Name;CID\r\n" + string.Concat(rows));

        Assert.Contains("line 14: ", await peers.RunAsync("root", "(cat $FOLDER/list.csv; echo 'a;b') | ctl pin add --from -", 1));
        Assert.Contains("line 13: ", await peers.RunAsync("root", "ctl pin add --from $FOLDER/list.csv -r 3", 2));
        var output = await peers.RunAsync("root", $"""
            ctl pin ls --search LIST | wc -l
            ctl pin add --from $FOLDER/list.csv --metadata batch=1 -r 1 --allocations {peers.Cluster.Members[1].Id} --wait
            ctl pin ls --name 'list 1*' --since 1h --peer peer2 | wc -l
            ctl pin ls --meta batch --peer peer1 | wc -l
            ctl pin ls --meta batch=1 --limit 5 | wc -l
            diff <(ctl --enc json pin ls --name 'list 1') <(ctl --enc json pin ls {InlineCids.Create(32, 1)})
            ctl --enc json pin ls --name 'list 1*' | ctl pin rm --from - --wait
            ctl pin rm --from $FOLDER/list.csv
            """);

        Assert.Equal("0\nPinned: 12 of 12\n3\n0\n5\nUnpinned: 3 of 3\nUnpinned: 9 of 12; 3 not in the pinset\n", output);
    }

    [KuboFact]
    public async Task A_list_changes_only_what_it_names_and_the_content_is_read_back()
    {
        var output = await peers.RunAsync("root", """
            cd $FOLDER; mkdir -p kept/sub; echo invoice >kept/sub/a.txt; ln -s sub/a.txt kept/link
            cid=$(ctl add -r -Q --name invoices --metadata team=a --expire-in 72h --rmax 1 kept)
            options() { ctl --enc json pin ls $cid | grep -E '"(name|team|year|expire_at|replication_factor_m..)"' | tr -d ' \n'; echo; }
            before=$(options); ctl --enc json pin ls $cid >saved.json
            printf '%s recursive\n' $cid | ctl pin add --from -
            echo /ipfs/$(ctl add -r -w -Q --no-pin kept)/kept | ctl pin add --from - --rmax 2 --metadata year=26 --wait
            options | sed -E 's/"expire_at":"2[^"]*"/expires/'
            ctl pin rm --ns $cid >/dev/null; ctl pin add --from saved.json --wait; test "$before" = "$(options)"
            ctl get -o again $cid; diff -r --no-dereference kept again; ctl cat $cid/sub/a.txt; ctl pin rm --ns $cid >/dev/null
            """);

        Assert.Equal(
            """
            Accepted: 1 of 1
            Pinned: 1 of 1
            "replication_factor_min":1,"replication_factor_max":2,"name":"invoices",expires,"team":"a","year":"26"
            Pinned: 1 of 1
            saved again (1 file, 8 B)
            invoice

            """,
            output);
    }

    private static async Task<string> AssertFailsAsync(StatusCode expected, Task call)
    {
        var error = await Assert.ThrowsAsync<RpcException>(() => call);
        Assert.True(error.StatusCode == expected, error.Message);
        return error.Status.Detail;
    }

    private static async Task<List<Pin>> ListAsync(PinService.PinServiceClient client, ListPinsRequest request)
    {
        var pins = new List<Pin>();
        request.PageSize = 1;
        do
        {
            var page = await client.ListPinsAsync(request);
            pins.AddRange(page.Pins);
            request.PageToken = page.NextPageToken;
        }
        while (request.PageToken.Length > 0);
        return pins;
    }

    private async Task AssertUnpinnedAsync(string[] cids)
    {
        Assert.NotEmpty(cids);
        foreach (var member in peers.Cluster.Members)
        {
            var pinned = await member.Ipfs.CallAsync("pin/ls?type=recursive");
            Assert.All(cids, cid => Assert.DoesNotContain(cid, pinned));
        }
    }

    private async Task<Pin> UntilAsync(string cid, Func<PinCopy, bool> holds)
    {
        var pin = new Pin();
        await Eventually.HoldsAsync(TimeSpan.FromMinutes(1), async () =>
        {
            pin = await Pins.GetPinAsync(new() { Cid = cid });
            return pin.Status.Copies.Count(holds) == 2 ? null : pin.ToString();
        }, peers.Cluster.Logs);
        return pin;
    }

    private async Task<string> AddAsync(params AddRequest[] parts)
    {
        using var call = Content.Add();
        foreach (var part in parts)
            await call.RequestStream.WriteAsync(part);
        await call.RequestStream.CompleteAsync();
        return Assert.Single((await call).Roots).Cid;
    }

    private async Task<byte[]> ReadAsync(ReadContentRequest request) =>
        [.. (await Content.ReadContent(request).ResponseStream.ReadAllAsync().ToListAsync()).SelectMany(part => part.Data)];
}
