using Cluster.Benchmarks;

if (args is [] or ["cid"])
    CidBenchmark.Run();
if (args is [] or ["protobuf"])
    ProtobufBenchmark.Run();
if (args is [] or ["hop"])
    await GrpcBenchmark.RunAsync();
