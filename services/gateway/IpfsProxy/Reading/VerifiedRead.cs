using System.Buffers;
using System.IO.Pipelines;
using System.Net;
using System.Text;
using System.Text.Json;
using System.Text.Json.Nodes;
using Cluster.Contracts;
using Cluster.Gateway.Clients;
using Cluster.Gateway.Http;
using Cluster.Hosting.Workers;
using Grpc.Core;
using Ipld;
using KuboRpc;

namespace Cluster.Gateway.IpfsProxy.Reading;

/// <summary>Verifies the output of one command that a Kubo without <c>HashOnRead</c> has accepted.</summary>
/// <remarks>
/// The client still gets Kubo's own bytes, so Kubo's denylist, access rules and fetching apply as before. Content whose hash function or
/// layout only Kubo understands is passed on unverified. A read that must not succeed ends with a <see cref="ProxyException"/>.
/// </remarks>
internal sealed class VerifiedRead(ServiceClients peer, IpfsRpcClient daemon, RequestContext exchange, ReadCommand command, Stream source)
    : IAsyncDisposable
{
    private const int MaxConcurrentReads = 8;
    private const int MaxWalkedBlocks = 250_000;

    private static readonly TimeSpan DescribeTimeout = TimeSpan.FromSeconds(2);
    private static readonly TimeSpan BlockTimeout = TimeSpan.FromMinutes(30);

    private readonly PipeReader _output = PipeReader.Create(source, new(bufferSize: 64 << 10, leaveOpen: true));
    private FileNode? _file;

    /// <summary>Returns false if Kubo is known to hash what it reads.</summary>
    public static async Task<bool> IsNeededAsync(ServiceClients peer, CancellationToken cancellationToken)
    {
        try
        {
            var options = new CallOptions(null, peer.Time.GetUtcNow().UtcDateTime + DescribeTimeout, cancellationToken);
            return !(await peer.StoredBlocks.DescribeStoreAsync(new(), options)).HashesReads;
        }
        catch (RpcException)
        {
            // The connector is away or too old to tell, and reads must work without it.
            return true;
        }
    }

    /// <summary>Verifies at least the first block, so that its damage can still be reported by the status of the response.</summary>
    public async Task BeginAsync(CancellationToken cancellationToken)
    {
        switch (command)
        {
            case ReadCommand.BlockGet(var cid):
                if (await PeekAsync(KuboClient.MaxBlockSize + 1, cancellationToken) is { Length: <= KuboClient.MaxBlockSize } block)
                    RequireMatch(cid, block);
                break;
            case ReadCommand.DagExport:
                // Kubo hashes every block of a whole export except the root, which is the section after the header.
                if (await PeekSectionAsync(0, isBlock: false, cancellationToken) is { } header)
                    await PeekSectionAsync(header.Length, isBlock: true, cancellationToken);
                break;
            case ReadCommand.DagGet(var cid):
                await ReadBlockAsync(cid, cancellationToken);
                break;
            case ReadCommand.Get get:
                if (await ResolveAsync(get.Root, get.Names, cancellationToken) is { } target)
                    await VerifyDagAsync(target.Cid, cancellationToken);
                break;
            case ReadCommand.Cat cat:
                _file = await ResolveAsync(cat.Root, cat.Names, cancellationToken) is (_, { IsFile: true } file) ? file : null;
                break;
        }
    }

    /// <summary>Passes the output on. A file is compared with its hashed blocks on the way.</summary>
    /// <exception cref="EndOfStreamException">Kubo's output ends before the file does.</exception>
    public async Task CopyToAsync(Stream destination, CancellationToken cancellationToken)
    {
        if (_file is not null && command is ReadCommand.Cat cat)
        {
            await using var expected = new ComparingStream(source, destination, () => CreateMismatch($"a block below {cat.Root}"));
            try
            {
                await new DagReader(ReadBlockAsync).WriteRangeAsync(_file, cat.Offset, cat.Length, expected, cancellationToken);
            }
            catch (Exception error) when (IsUnusualLayout(error))
            {
                // The blocks match their CIDs, and Kubo tolerates more than our reader, such as wrong sizes. The rest follows below.
            }
        }

        if (command is ReadCommand.DagExport { MayBePartial: true })
            await CopySectionsAsync(destination, cancellationToken);
        await _output.CopyToAsync(destination, cancellationToken);
    }

    public ValueTask DisposeAsync() => _output.CompleteAsync();

    private static bool IsUnusualLayout(Exception error) => error is InvalidDataException or IpldDecodeException;

    // A peer of an upper cluster recognizes damage by Kubo's words for it.
    private static ProxyException CreateMismatch(string block) =>
        new(500, $"block in storage has different hash than requested: {block} is damaged. Run \"ipfs-cluster-ctl scrub\" to heal it");

    private static ProxyException CreateWalkError(string reason) => new(
        500,
        $"could not verify the content in advance, because {reason}. "
        + "Use \"ipfs-cluster-ctl get\", or set Datastore.HashOnRead in the IPFS daemon");

    private static byte[] RequireMatch(Cid cid, byte[] block) =>
        BlockHash.Matches(cid, block) == false ? throw CreateMismatch(cid.ToString()) : block;

    private static string? ReadErrorMessage(byte[] body)
    {
        try
        {
            return (JsonNode.Parse(body) as JsonObject)?["Message"]?.ToString();
        }
        catch (JsonException)
        {
            return Encoding.UTF8.GetString(body).Trim();
        }
    }

    /// <summary>Returns the first bytes of the output without consuming them.</summary>
    private async Task<byte[]> PeekAsync(int maxLength, CancellationToken cancellationToken)
    {
        while (true)
        {
            var read = await _output.ReadAsync(cancellationToken);
            if (read.IsCompleted || read.Buffer.Length >= maxLength)
            {
                var bytes = read.Buffer.Slice(0, Math.Min(read.Buffer.Length, maxLength)).ToArray();
                _output.AdvanceTo(read.Buffer.Start);
                return bytes;
            }

            _output.AdvanceTo(read.Buffer.Start, read.Buffer.End);
        }
    }

    /// <summary>Returns the output up to the end of the CAR section that begins at an offset, and verifies its block.</summary>
    /// <returns>Null if no whole section follows. The export is then complete, or Kubo has ended it with an error of its own.</returns>
    private async Task<byte[]?> PeekSectionAsync(int offset, bool isBlock, CancellationToken cancellationToken)
    {
        var head = await PeekAsync(offset + Varint.MaxLength, cancellationToken);
        if (!Varint.TryRead(head.AsSpan(offset), out var size, out var prefix, out _) || size > CarReader.MaxSectionSize)
            return null;
        var start = offset + prefix;
        var bytes = await PeekAsync(start + (int)size, cancellationToken);
        if (bytes.Length < start + (int)size)
            return null;
        if (isBlock && Cid.TryRead(bytes.AsSpan(start), out var cid, out var cidLength, out _))
            RequireMatch(cid, bytes[(start + cidLength)..]);
        return bytes;
    }

    /// <summary>Passes on an export with <c>--local-only</c>. It may lack any block, and Kubo hashes none of those that it has.</summary>
    private async Task CopySectionsAsync(Stream destination, CancellationToken cancellationToken)
    {
        for (var isBlock = false; await PeekSectionAsync(0, isBlock, cancellationToken) is { } section; isBlock = true)
        {
            await destination.WriteAsync(section, cancellationToken);
            _output.AdvanceTo((await _output.ReadAsync(cancellationToken)).Buffer.GetPosition(section.Length));
        }
    }

    /// <summary>Hashes all blocks in advance. A client unpacks an archive as it arrives, and may overlook an error at its end.</summary>
    private async Task VerifyDagAsync(Cid root, CancellationToken cancellationToken)
    {
        using var deadline = new Deadline(BlockTimeout, peer.Time, cancellationToken);
        var (pending, seen) = (new Stack<Cid>([root]), new HashSet<Cid> { root });
        try
        {
            while (pending.Count > 0)
            {
                Cid[] cids = [.. Enumerable.Range(0, Math.Min(pending.Count, MaxConcurrentReads)).Select(_ => pending.Pop())];
                var blocks = await Task.WhenAll(cids.Select(cid => ReadBlockAsync(cid, deadline.Token)));
                deadline.Restart(BlockTimeout);
                foreach (var link in cids.SelectMany((cid, i) => BlockLinks.Read(cid.Codec, blocks[i]) ?? []).Where(seen.Add))
                    pending.Push(link);
                if (seen.Count > MaxWalkedBlocks)
                    throw CreateWalkError($"it has more than {MaxWalkedBlocks} blocks");
            }
        }
        catch (Exception error) when (error is OperationCanceledException or ProxyException && deadline.HasExpired)
        {
            throw CreateWalkError($"a block has not arrived within {BlockTimeout.TotalMinutes} minutes");
        }
    }

    /// <summary>Returns null unless the path leads through UnixFS directories to a UnixFS node.</summary>
    private async Task<(Cid Cid, FileNode Node)?> ResolveAsync(Cid cid, IReadOnlyList<string> names, CancellationToken cancellationToken)
    {
        try
        {
            var node = FileNode.Parse(cid, await ReadBlockAsync(cid, cancellationToken));
            foreach (var name in names)
            {
                if (node is not { IsDirectory: true })
                    return null;
                cid = await new DagReader(ReadBlockAsync).FindAsync(node, Encoding.UTF8.GetBytes(name), cancellationToken);
                node = cid.IsDefined ? FileNode.Parse(cid, await ReadBlockAsync(cid, cancellationToken)) : null;
            }

            return node is null ? null : (cid, node);
        }
        catch (Exception error) when (IsUnusualLayout(error))
        {
            return null;
        }
    }

    /// <summary>Reads a block within the limits that the client has set for its command.</summary>
    private async Task<byte[]> ReadBlockAsync(Cid cid, CancellationToken cancellationToken)
    {
        var limits = exchange.Query.Pairs.Where(static pair => pair.Key is "offline" or "local" or "L" or "timeout")
            .Select(static pair => $"&{pair.Key}={Uri.EscapeDataString(pair.Value)}");
        using var request = daemon.CreateCommand(exchange, $"block/get?arg={cid}{string.Concat(limits)}");
        try
        {
            using var response = await daemon.Http.SendAsync(request, cancellationToken);
            if (response.StatusCode is HttpStatusCode.Forbidden or HttpStatusCode.Unauthorized)
            {
                // The client's credentials may allow nothing but its own command.
                var stored = await peer.Connector.GetBlockAsync(new() { Cid = cid.ToByteString() }, cancellationToken: cancellationToken);
                return RequireMatch(cid, stored.Data.ToByteArray());
            }

            await response.Content.LoadIntoBufferAsync(KuboClient.MaxBlockSize, cancellationToken);
            var body = await response.Content.ReadAsByteArrayAsync(cancellationToken);
            return response.IsSuccessStatusCode ? RequireMatch(cid, body) : throw new IOException(ReadErrorMessage(body));
        }
        catch (Exception error) when (error is HttpRequestException or IOException or RpcException)
        {
            var reason = error is RpcException call ? call.Status.Detail : error.Message;
            throw new ProxyException(500, $"could not read the block {cid}: {reason}", error);
        }
    }
}
