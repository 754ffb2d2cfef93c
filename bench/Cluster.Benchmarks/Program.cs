using Cluster.Benchmarks;

if (args is [] or ["cid"])
    CidBenchmark.Run();
if (args is [] or ["protobuf"])
    ProtobufBenchmark.Run();
if (args is [] or ["table", _])
    await BlockTableBenchmark.RunAsync(args is [_, var blocks] ? long.Parse(blocks) : 20_000);
if (args is [] or ["hop"])
    await GrpcBenchmark.RunAsync();
if (args is [] or ["collector", _] or ["collector", _, "raw"])
    await CollectorBenchmark.RunAsync(args is [_, var count, ..] ? long.Parse(count) : 20_000, hasRawLeaves: args is [_, _, "raw"]);
