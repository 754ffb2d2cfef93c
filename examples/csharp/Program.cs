// Adds a folder, finds it, reads it back, replaces a nested file, and sees the unpin of the old version as an event.
//   [CLUSTER_API_KEY=...] dotnet run http://127.0.0.1:9094 FOLDER
using Cluster.Contracts.Api.V1;
using Google.Protobuf;
using Grpc.Core;
using Grpc.Net.Client;

using var channel = GrpcChannel.ForAddress(args[0].Contains("://", StringComparison.Ordinal) ? args[0] : $"https://{args[0]}");
var key = new Metadata();
if (Environment.GetEnvironmentVariable("CLUSTER_API_KEY") is { Length: > 0 } secret)
    key.Add("authorization", $"Bearer {secret}");
var content = new ContentService.ContentServiceClient(channel);
var pins = new PinService.PinServiceClient(channel);

// Sorting keeps the files of a directory together.
var folder = args[1];
var files = Directory.GetFiles(folder, "*", SearchOption.AllDirectories)
    .Select(file => Path.GetRelativePath(folder, file).Replace(Path.DirectorySeparatorChar, '/')).Order(StringComparer.Ordinal).ToList();

using var add = content.Add(key);
var options = new PinOptions { Name = "csharp-example", Metadata = { ["example"] = "csharp" } };
await add.RequestStream.WriteAsync(new() { Options = new() { Pin = options, Wait = new(), Wrap = true } });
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
        Console.WriteLine($"found {pin.Cid} {pin.Name}");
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
var put = new PutStep { Path = "notes/today.txt", Data = ByteString.CopyFromUtf8("Hello") };
var changed = await new FolderService.FolderServiceClient(channel)
    .ChangeFolderAsync(new() { Folder = options.Name, Steps = { new FolderStep { Put = put } }, Unpin = true }, key);
using var note = content.ReadContent(new() { Cid = options.Name, Path = put.Path }, key);
Console.WriteLine($"changed {changed.Cid} {(await note.ResponseStream.ReadAllAsync().FirstAsync()).Data.ToStringUtf8()}");

var removal = await watch.ResponseStream.ReadAllAsync().SelectMany(message => message.Events).FirstAsync();
Console.WriteLine($"{removal.Type} {removal.Cid}");
await pins.DeletePinAsync(new() { Cid = changed.Cid }, key);
