using System.Buffers;
using System.Text;
using Cluster.Consensus.PeerRpc.Codecs;
using Cluster.Consensus.RawMessages;
using Cluster.Model;
using GoRpc.Msgpack;
using Libp2p;
using V1 = Cluster.Contracts.V1;

namespace Cluster.Consensus.PeerRpc;

/// <summary>
/// Writes a tracker's statuses as values of the peer RPC directly from their wire form, because a peer sends hundreds of thousands of them. Keys are in v1.1.6's
/// order.
/// </summary>
internal sealed class PinInfoMsgpackWriter
{
    private readonly byte[] _peer;
    private readonly byte[] _identity;
    private readonly int _identityFields;

    /// <param name="identity">What is the same in all rows: this peer, its name, its daemon.</param>
    internal PinInfoMsgpackWriter(V1.PinInfo identity)
    {
        _peer = identity.Peer.ToByteArray();
        (_identity, _identityFields) = Encode(identity);
    }

    /// <summary>Writes one status.</summary>
    /// <param name="item">A <c>PinInfo</c> in wire form; its identity fields are ignored.</param>
    /// <param name="output">The output.</param>
    /// <exception cref="FormatException">The message is invalid.</exception>
    internal void Write(ReadOnlySpan<byte> item, MsgpackWriter output)
    {
        ReadOnlySpan<byte> cid = default, name = default, timestamp = default, error = default, created = default;
        ulong status = 0, attempts = 0, priority = 0, inPinset = 0, route = 0;
        int allocations = 0, origins = 0, metadata = 0;
        var fields = new ProtobufReader(item);
        while (fields.Next())
        {
            switch (fields.Field)
            {
                case V1.PinInfo.CidFieldNumber: cid = fields.Content; break;
                case V1.PinInfo.NameFieldNumber: name = fields.Content; break;
                case V1.PinInfo.StatusFieldNumber: status = fields.Number; break;
                case V1.PinInfo.TimestampFieldNumber: timestamp = fields.Content; break;
                case V1.PinInfo.ErrorFieldNumber: error = fields.Content; break;
                case V1.PinInfo.AttemptCountFieldNumber: attempts = fields.Number; break;
                case V1.PinInfo.PriorityPinFieldNumber: priority = fields.Number; break;
                case V1.PinInfo.AllocationsFieldNumber: allocations++; break;
                case V1.PinInfo.OriginsFieldNumber: origins++; break;
                case V1.PinInfo.CreatedFieldNumber: created = fields.Content; break;
                case V1.PinInfo.MetadataFieldNumber: metadata++; break;
                case V1.PinInfo.InPinsetFieldNumber: inPinset = fields.Number; break;
                case V1.PinInfo.FetchRouteFieldNumber: route = fields.Number; break;
            }
        }

        // Empty lists for a pin without any, nil for no pin, as in v1.1.6.
        var hasAllocations = allocations > 0 || inPinset != 0;
        var hasOrigins = origins > 0 || inPinset != 0;
        var createdTime = Time(created);
        var changed = Time(timestamp);
        output.MapHeader(
            2 + Count(!name.IsEmpty) + Count(hasAllocations) + Count(hasOrigins) + Count(!createdTime.IsZero) + Count(metadata > 0) + _identityFields
            + Count(status != 0) + Count(!changed.IsZero) + Count(!error.IsEmpty) + Count(attempts != 0) + Count(priority != 0)
            + Count(route != 0));
        Key(output, "c"u8);
        if (cid.IsEmpty)
            output.Nil();
        else
            output.Raw(cid);
        if (!name.IsEmpty)
        {
            Key(output, "m"u8);
            output.Raw(name);
        }

        Key(output, "p"u8);
        output.Raw(_peer);
        if (hasAllocations)
            WriteList(output, "o"u8, item, V1.PinInfo.AllocationsFieldNumber, allocations);
        if (hasOrigins)
            WriteList(output, "g"u8, item, V1.PinInfo.OriginsFieldNumber, origins);
        if (!createdTime.IsZero)
        {
            Key(output, "t"u8);
            output.Time(createdTime);
        }

        if (metadata > 0)
            WriteMetadata(output, item, metadata);
        output.Encoded(_identity);
        if (status != 0)
        {
            Key(output, "st"u8);
            output.Signed((long)status);
        }

        if (!changed.IsZero)
        {
            Key(output, "ts"u8);
            output.Time(changed);
        }

        if (!error.IsEmpty)
        {
            Key(output, "e"u8);
            output.Raw(error);
        }

        if (attempts != 0)
        {
            Key(output, "a"u8);
            output.Signed((long)attempts);
        }

        if (priority != 0)
        {
            Key(output, "y"u8);
            output.Bool(true);
        }

        // This key is our own. Older peers and v1.1.6 skip the keys that they do not know.
        if (route != 0)
        {
            Key(output, "fr"u8);
            output.Signed((long)route);
        }
    }

    private static int Count(bool written) => written ? 1 : 0;

    private static void Key(MsgpackWriter output, ReadOnlySpan<byte> key) => output.Raw(key);

    private static void WriteList(MsgpackWriter output, ReadOnlySpan<byte> key, ReadOnlySpan<byte> item, int field, int count)
    {
        Key(output, key);
        output.ArrayHeader(count);
        if (count == 0)
            return;
        var fields = new ProtobufReader(item);
        while (fields.Next())
        {
            if (fields.Field == field)
                output.Raw(fields.Content);
        }
    }

    private static void WriteMetadata(MsgpackWriter output, ReadOnlySpan<byte> item, int count)
    {
        Key(output, "md"u8);
        output.MapHeader(count);
        var fields = new ProtobufReader(item);
        while (fields.Next())
        {
            if (fields.Field != V1.PinInfo.MetadataFieldNumber)
                continue;
            ReadOnlySpan<byte> key = default, value = default;
            var entry = new ProtobufReader(fields.Content);
            while (entry.Next())
            {
                if (entry.Field == MapEntry.Key)
                    key = entry.Content;
                else if (entry.Field == MapEntry.Value)
                    value = entry.Content;
            }

            output.Raw(key);
            output.Raw(value);
        }
    }

    private static GoTime Time(ReadOnlySpan<byte> message)
    {
        if (message.IsEmpty)
            return GoTime.Zero;
        long seconds = 0, nanoseconds = 0;
        var fields = new ProtobufReader(message);
        while (fields.Next())
        {
            if (fields.Field == V1.Time.SecondsFieldNumber)
                seconds = (long)fields.Number;
            else if (fields.Field == V1.Time.NanosFieldNumber)
                nanoseconds = (long)fields.Number;
        }

        return GoTime.FromUnix(seconds, nanoseconds);
    }

    /// <summary>The keys pn, i and ia, without those that are empty.</summary>
    private static (byte[] Encoded, int Fields) Encode(V1.PinInfo identity)
    {
        var buffer = new ArrayBufferWriter<byte>();
        var output = new MsgpackWriter(buffer);
        var count = 0;
        if (identity.PeerName.Length > 0)
        {
            count++;
            Key(output, "pn"u8);
            output.Raw(Encoding.UTF8.GetBytes(identity.PeerName));
        }

        if (PeerId.TryParse(identity.IpfsPeerId, out var daemon, out _))
        {
            count++;
            Key(output, "i"u8);
            output.Peer(daemon);
        }

        var addresses = new List<Multiaddr>();
        foreach (var text in identity.IpfsPeerAddresses)
        {
            // An address with an unknown protocol has no binary form and is omitted.
            if (Multiaddr.TryParse(text, out var address, out _))
                addresses.Add(address!);
        }

        if (addresses.Count > 0)
        {
            count++;
            Key(output, "ia"u8);
            output.ArrayHeader(addresses.Count);
            foreach (var address in addresses)
                output.Address(address);
        }

        return (buffer.WrittenSpan.ToArray(), count);
    }
}
