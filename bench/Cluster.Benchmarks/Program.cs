using Cluster.Benchmarks;

if (args is [] or ["cid"])
    CidBenchmark.Run();
if (args is [] or ["protobuf"])
    ProtobufBenchmark.Run();
if (args is [] or ["hop"])
    await GrpcBenchmark.RunAsync();
if (args is [] or ["collector", _] or ["collector", _, "raw"])
    await CollectorBenchmark.RunAsync(args is [_, var count, ..] ? long.Parse(count) : 20_000, hasRawLeaves: args is [_, _, "raw"]);
