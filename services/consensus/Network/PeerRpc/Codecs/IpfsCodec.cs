using System.Buffers;
using Cluster.Model;
using GoRpc.Msgpack;
using Ipld;
using Libp2p;

namespace Cluster.Consensus.PeerRpc.Codecs;

/// <summary>A block on its way to another peer's daemon.</summary>
public readonly record struct NodeWithMeta(Cid Cid, ReadOnlyMemory<byte>? Data, ulong CumulativeSize)
{
    /// <summary>An <c>UploadEnd</c> in place of a block, as the last item. Only sent to peers that understand it.</summary>
    public byte[]? End { get; init; }

    /// <summary>On the first block: whether the sender understands the replies that only say that the upload goes on.</summary>
    public bool WantsNotices { get; init; }
}

/// <summary>Used and maximum size of an IPFS repository in bytes.</summary>
public readonly record struct IpfsRepoStat(ulong RepoSize, ulong StorageMax);

/// <summary>A pin of an IPFS daemon: 0 bug, 1 error, 2 direct, 3 recursive, 4 indirect, 5 unpinned.</summary>
public readonly record struct IpfsPinInfo(Cid Cid, int Status);

/// <summary>Codec of NodeWithMeta, IPFSRepoStat, IPFSRepoGC, RepoGC and IPFSPinInfo.</summary>
public static class IpfsCodec
{
    private static readonly string[] BlockFields = ["d", "c", "s", "end", "notices"];
    private static readonly string[] RepoStatFields = ["r", "s"];
    private static readonly string[] GcKeyFields = ["k", "e"];
    private static readonly string[] GcFields = ["p", "pn", "k", "e"];
    private static readonly string[] PinFields = ["c", "t"];
    private static readonly string[] GlobalGcFields = ["pm"];

    /// <summary>Writes a block, without empty fields as <see cref="MapWriter"/>, but without a copy of the data.</summary>
    public static void Write(MsgpackWriter output, NodeWithMeta block)
    {
        output.MapHeader(
            (block.Data is null ? 0 : 1) + (block.Cid.IsDefined ? 1 : 0) + (block.CumulativeSize == 0 ? 0 : 1) + (block.WantsNotices ? 1 : 0));
        if (block.WantsNotices)
        {
            output.Text("notices");
            output.Unsigned(1);
        }
        if (block.Data is { } data)
        {
            output.Text("d");
            output.Raw(data.Span);
        }
        if (block.Cid.IsDefined)
        {
            output.Text("c");
            output.Cid(block.Cid);
        }
        if (block.CumulativeSize != 0)
        {
            output.Text("s");
            output.Unsigned(block.CumulativeSize);
        }
    }

    /// <summary>Writes the item that follows the last block.</summary>
    public static void WriteEnd(MsgpackWriter output, ReadOnlySpan<byte> end)
    {
        output.MapHeader(1);
        output.Text("end");
        output.Raw(end);
    }

    /// <summary>Reads a block; its data are in an array of the pool, if there is one, and the caller gives it back.</summary>
    /// <exception cref="MsgpackException">Not one.</exception>
    public static NodeWithMeta ReadBlock(ref MsgpackReader reader, ArrayPool<byte>? pool = null)
    {
        var block = default(NodeWithMeta);
        var fields = reader.Struct(BlockFields);
        while (fields.Next(ref reader, out var field))
        {
            switch (field)
            {
                case 0: block = block with { Data = reader.TryNil() ? (ReadOnlyMemory<byte>?)null : Copy(reader.Raw(), pool) }; break;
                case 1: block = block with { Cid = reader.Cid() }; break;
                case 2: block = block with { CumulativeSize = reader.Unsigned() }; break;
                case 3: block = block with { End = reader.Raw().ToArray() }; break;
                case 4: block = block with { WantsNotices = reader.Unsigned() != 0 }; break;
                default: reader.Skip(); break;
            }
        }
        return block;
    }

    private static ReadOnlyMemory<byte> Copy(ReadOnlySpan<byte> data, ArrayPool<byte>? pool)
    {
        if (pool is null)
            return data.ToArray();
        var array = pool.Rent(data.Length);
        data.CopyTo(array);
        return array.AsMemory(0, data.Length);
    }

    /// <summary>Writes sizes.</summary>
    public static void Write(MsgpackWriter output, IpfsRepoStat stat)
    {
        var map = new MapWriter();
        map.Unsigned("r", stat.RepoSize);
        map.Field("s").Unsigned(stat.StorageMax); // always present in v1.1.6
        map.Flush(output);
    }

    /// <summary>Reads sizes.</summary>
    /// <exception cref="MsgpackException">Not such.</exception>
    public static IpfsRepoStat ReadRepoStat(ref MsgpackReader reader)
    {
        var stat = default(IpfsRepoStat);
        var fields = reader.Struct(RepoStatFields);
        while (fields.Next(ref reader, out var field))
        {
            if (field == 0) stat = stat with { RepoSize = reader.Unsigned() };
            else if (field == 1) stat = stat with { StorageMax = reader.Unsigned() };
            else reader.Skip();
        }
        return stat;
    }

    /// <summary>Writes one removed block.</summary>
    public static void Write(MsgpackWriter output, RepoGcKey key)
    {
        var map = new MapWriter();
        map.Cid("k", key.Key);
        map.Text("e", key.Error);
        map.Flush(output);
    }

    /// <summary>Reads one removed block.</summary>
    /// <exception cref="MsgpackException">Not one.</exception>
    public static RepoGcKey ReadGcKey(ref MsgpackReader reader)
    {
        var key = new RepoGcKey(default);
        var fields = reader.Struct(GcKeyFields);
        while (fields.Next(ref reader, out var field))
        {
            if (field == 0) key = key with { Key = reader.Cid() };
            else if (field == 1) key = key with { Error = reader.Text() };
            else reader.Skip();
        }
        return key;
    }

    /// <summary>Writes what one peer collected.</summary>
    public static void Write(MsgpackWriter output, RepoGc collected)
    {
        var map = new MapWriter();
        map.Peer("p", collected.Peer);
        map.Text("pn", collected.PeerName);
        map.Field("k").List(collected.Keys, static (writer, key) => Write(writer, key));
        map.Text("e", collected.Error);
        map.Flush(output);
    }

    /// <summary>Reads what one peer collected.</summary>
    /// <exception cref="MsgpackException">Not such.</exception>
    public static RepoGc ReadGc(ref MsgpackReader reader)
    {
        var collected = new RepoGc();
        var fields = reader.Struct(GcFields);
        while (fields.Next(ref reader, out var field))
        {
            switch (field)
            {
                case 0: collected = collected with { Peer = reader.Peer() }; break;
                case 1: collected = collected with { PeerName = reader.Text() }; break;
                case 2: collected = collected with { Keys = ReadGcKeys(ref reader) }; break;
                case 3: collected = collected with { Error = reader.Text() }; break;
                default: reader.Skip(); break;
            }
        }
        return collected;
    }

    /// <summary>Writes what all peers collected.</summary>
    public static void Write(MsgpackWriter output, GlobalRepoGc collected)
    {
        if (collected.PeerMap is null)
        {
            output.Nil();
            return;
        }
        var map = new MapWriter();
        map.Map("pm", collected.PeerMap.Select(entry => new KeyValuePair<string, RepoGc>(entry.Key.ToString(), entry.Value)).ToArray(),
            static (writer, value) => Write(writer, value));
        map.Flush(output);
    }

    /// <summary>Reads what all peers collected.</summary>
    /// <exception cref="MsgpackException">Not such.</exception>
    public static GlobalRepoGc ReadGlobalGc(ref MsgpackReader reader)
    {
        List<KeyValuePair<Libp2p.PeerId, RepoGc>>? peers = null;
        var fields = reader.Struct(GlobalGcFields);
        while (fields.Next(ref reader, out var field))
        {
            if (field != 0)
            {
                reader.Skip();
                continue;
            }
            var count = reader.MapHeader();
            if (count < 0) continue;
            peers = new(count);
            for (var i = 0; i < count; i++)
            {
                if (!Libp2p.PeerId.TryParse(reader.Text(), out var peer, out var error)) throw new MsgpackException(error);
                peers.Add(new(peer, ReadGc(ref reader)));
            }
        }
        return new GlobalRepoGc(peers);
    }

    /// <summary>Writes a pin of an IPFS daemon.</summary>
    public static void Write(MsgpackWriter output, IpfsPinInfo pin)
    {
        output.MapHeader(2);
        output.Text("c");
        output.Cid(pin.Cid);
        output.Text("t");
        output.Signed(pin.Status);
    }

    /// <summary>Reads a pin of an IPFS daemon.</summary>
    /// <exception cref="MsgpackException">The value is invalid.</exception>
    public static IpfsPinInfo ReadPin(ref MsgpackReader reader)
    {
        var pin = default(IpfsPinInfo);
        var fields = reader.Struct(PinFields);
        while (fields.Next(ref reader, out var field))
        {
            if (field == 0) pin = pin with { Cid = reader.Cid() };
            else if (field == 1) pin = pin with { Status = reader.Int32() };
            else reader.Skip();
        }
        return pin;
    }

    private static RepoGcKey[]? ReadGcKeys(ref MsgpackReader reader)
    {
        var count = reader.ArrayHeader();
        if (count < 0) return null;
        var keys = new RepoGcKey[count];
        for (var i = 0; i < count; i++) keys[i] = ReadGcKey(ref reader);
        return keys;
    }
}
