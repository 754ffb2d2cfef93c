// Adds a folder with two copies, finds it, reads it back, and sees its unpin as an event.
//   CLUSTER_API_KEY=... dotnet run HOST:9094 FOLDER
using Cluster.Contracts.Api.V1;
using Google.Protobuf;
using Grpc.Core;
using Grpc.Net.Client;

using var channel = GrpcChannel.ForAddress($"https://{args[0]}");
var key = new Metadata { { "authorization", $"Bearer {Environment.GetEnvironmentVariable("CLUSTER_API_KEY")}" } };
var content = new ContentService.ContentServiceClient(channel);
var pins = new PinService.PinServiceClient(channel);

// Sorting keeps the files of a directory together.
var folder = args[1];
var files = Directory.GetFiles(folder, "*", SearchOption.AllDirectories)
    .Select(file => Path.GetRelativePath(folder, file).Replace(Path.DirectorySeparatorChar, '/')).Order(StringComparer.Ordinal).ToList();

using var add = content.Add(key);
var options = new PinOptions { Name = Path.GetFileName(folder), Metadata = { ["example"] = "csharp" }, MinCopies = 2 };
await add.RequestStream.WriteAsync(new() { Options = new() { Pin = options, Wait = new() { Copies = 2 }, Wrap = true } });
var buffer = new byte[64 * 1024];
foreach (var path in files)
{
    await add.RequestStream.WriteAsync(new() { Path = path });
    await using var file = File.OpenRead(Path.Combine(folder, path));
    while (await file.ReadAsync(buffer) is > 0 and var length)
        await add.RequestStream.WriteAsync(new() { Data = ByteString.CopyFrom(buffer, 0, length) });
}

await add.RequestStream.CompleteAsync();
var cid = (await add).Roots[0].Cid;
Console.WriteLine($"added {cid}");

var search = new ListPinsRequest { Metadata = { options.Metadata } };
do
{
    var page = await pins.ListPinsAsync(search, key);
    foreach (var pin in page.Pins)
        Console.WriteLine($"found {pin.Cid} on {pin.Allocations.Count} peers");
    search.PageToken = page.NextPageToken;
}
while (search.PageToken.Length > 0);

foreach (var path in files)
{
    using var read = content.ReadContent(new() { Cid = cid, Path = path }, key);
    using var data = new MemoryStream();
    await foreach (var part in read.ResponseStream.ReadAllAsync())
        part.Data.WriteTo(data);
    var original = await File.ReadAllBytesAsync(Path.Combine(folder, path));
    Console.WriteLine($"read {path} {(original.SequenceEqual(data.ToArray()) ? "intact" : "CHANGED")}");
}

using var watch = new EventService.EventServiceClient(channel).WatchEvents(new() { Cid = cid, Types_ = { "pin.removed" } }, key);
await watch.ResponseStream.MoveNext(); // The first message says that the watch has begun.
await pins.DeletePinAsync(new() { Cid = cid }, key);
var removal = await watch.ResponseStream.ReadAllAsync().SelectMany(message => message.Events).FirstAsync();
Console.WriteLine($"{removal.Type} {removal.Cid}");
