using System.Diagnostics;
using Cluster.Contracts.Api.V1;
using Google.Protobuf;
using Grpc.Net.Client;
using static System.FormattableString;

namespace Cluster.LoadTest;

/// <summary>Workloads of the public API over gRPC, with the default options of its client.</summary>
internal static class PublicApiWorkloads
{
    private const int BatchSize = 1000;
    private const int PartSize = 64 * 1024;

    /// <summary>Pins singly with <c>POST /pins</c>, then as many in batches.</summary>
    public static async Task<bool> PinAsync(Uri url, ulong seed, int count, int connections, CancellationToken cancellationToken)
    {
        using var channel = GrpcChannel.ForAddress(url);
        var client = new PinService.PinServiceClient(channel);
        await PinInBatchesAsync(seed + 1, BatchSize);
        var clock = Stopwatch.StartNew();
        var isOk = await Workloads.PinAsync(new LoadTarget(url, null), seed, count, connections, cancellationToken);
        var single = count / clock.Elapsed.TotalSeconds;
        clock.Restart();
        await PinInBatchesAsync(seed + 2, count);
        var bulk = count / clock.Elapsed.TotalSeconds;
        Console.WriteLine(Invariant($"bulk: {bulk:N0}/s, {bulk / single:N1} times single pins (goal: 30,000/s, or 3 times)"));
        return isOk;

        Task PinInBatchesAsync(ulong family, int pins) => Parallel.ForEachAsync(
            Enumerable.Range(0, pins).Chunk(BatchSize),
            new ParallelOptions { MaxDegreeOfParallelism = 4, CancellationToken = cancellationToken },
            async (numbers, ended) =>
            {
                var requests = numbers.Select(number => new CreatePinRequest { Cid = SyntheticCids.Create(family, (ulong)number) });
                var response = await client.BatchCreatePinsAsync(new() { Requests = { requests } }, cancellationToken: ended);
                if (response.Results.FirstOrDefault(result => result.Error is not null) is { } failed)
                    throw new InvalidOperationException(failed.ToString());
            });
    }

    /// <summary>Adds new files with <c>POST /add</c> and with <c>Add</c> in turn. The first round is not counted.</summary>
    public static async Task<bool> AddAsync(Uri url, int mebibytes, int rounds, CancellationToken cancellationToken)
    {
        using var http = new HttpClient { Timeout = TimeSpan.FromMinutes(30) };
        using var channel = GrpcChannel.ForAddress(url);
        var content = new byte[mebibytes << 20];
        var ratios = new List<double>();
        for (var round = 0; round <= rounds; round++)
        {
            if (await AddComparison.UploadAsync(http, new Uri(url, "/add"), content, cancellationToken) is not { } rest)
                return false;
            Random.Shared.NextBytes(content);
            var clock = Stopwatch.StartNew();
            using var call = new ContentService.ContentServiceClient(channel).Add(cancellationToken: cancellationToken);
            await call.RequestStream.WriteAsync(new() { Path = "file.bin" }, cancellationToken);
            for (var at = 0; at < content.Length; at += PartSize)
            {
                var data = UnsafeByteOperations.UnsafeWrap(content.AsMemory(at, PartSize));
                await call.RequestStream.WriteAsync(new() { Data = data }, cancellationToken);
            }

            await call.RequestStream.CompleteAsync();
            await call;
            ratios.Add(clock.Elapsed.TotalSeconds / rest);
            Console.WriteLine(Invariant($"round {round}: POST /add {rest:N2} s, Add {clock.Elapsed.TotalSeconds:N2} s"));
        }

        Console.WriteLine(Invariant($"add: {AddComparison.Median(ratios[1..]):N2} times POST /add (goal: 1.2)"));
        return true;
    }

    /// <summary>Searches the pins of <c>full-daemon.mjs export-named</c>, at a new place each time.</summary>
    public static async Task<bool> SearchAsync(Uri url, int pinned, CancellationToken cancellationToken)
    {
        using var channel = GrpcChannel.ForAddress(url);
        var client = new PinService.PinServiceClient(channel);
        var first = (await ListAsync(new() { Order = PinOrder.Oldest })).Pins[0].CreateTime.Seconds;
        (string Name, int Expected, Func<int, ListPinsRequest> Create)[] searches =
        [
            ("name", 1, hundred => new() { Name = Invariant($"item {hundred:D7}00") }),
            ("name prefix", 100, hundred => new() { NamePrefix = Invariant($"item {hundred:D7}") }),
            ("time", 100, hundred => new() { EndTime = new() { Seconds = first + ((hundred + 1) * 100) } }),
        ];
        foreach (var (name, expected, create) in searches)
        {
            var times = new List<double>();
            for (var i = 0; i < 100; i++)
            {
                var clock = Stopwatch.StartNew();
                var page = await ListAsync(create(Random.Shared.Next(pinned / 100)));
                times.Add(clock.Elapsed.TotalMilliseconds);
                if (page.Pins.Count != expected)
                    throw new InvalidOperationException($"a page by {name} has {page.Pins.Count} pins instead of {expected}");
            }

            times.Sort();
            Console.WriteLine(Invariant($"search: by {name} in {pinned:N0} pins, p50 {times[49]:N1} ms, p99 {times[98]:N1} ms (goal: 20)"));
        }

        foreach (var order in new[] { PinOrder.Cid, PinOrder.Newest })
        {
            var (clock, scan) = (Stopwatch.StartNew(), new ListPinsRequest { Query = "absent", Order = order });
            do
                scan.PageToken = (await ListAsync(scan)).NextPageToken;
            while (scan.PageToken.Length > 0);
            Console.WriteLine(Invariant($"search: a scan of all in the order {order}, {clock.Elapsed.TotalSeconds:N2} s"));
        }

        return true;

        async Task<ListPinsResponse> ListAsync(ListPinsRequest request) =>
            await client.ListPinsAsync(request, cancellationToken: cancellationToken);
    }
}
