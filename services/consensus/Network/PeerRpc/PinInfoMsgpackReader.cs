using System.Text;
using Cluster.Consensus.PeerRpc.Codecs;
using Cluster.Consensus.RawMessages;
using Cluster.Model;
using GoRpc.Msgpack;
using Libp2p;
using V1 = Cluster.Contracts.V1;

namespace Cluster.Consensus.PeerRpc;

/// <summary>
/// Converts statuses of the peer RPC to the encoding of <c>PinInfo</c>. Fields that are equal in all items of a peer (its IPFS daemon and addresses) are
/// converted once.
/// </summary>
internal sealed class PinInfoMsgpackReader : IDisposable
{
    // In the order of v1.1.6's declaration, for items encoded as lists.
    private static readonly string[] Names = ["c", "m", "p", "o", "g", "t", "md", "pn", "i", "ia", "st", "ts", "e", "a", "y", "fr"];

    private static readonly byte[][] Keys = [.. Names.Select(Encoding.UTF8.GetBytes)];

    private readonly RawMessage _item = new(1024);
    private readonly RawMessage _nested = new(64);
    private byte[] _daemonBytes = [];
    private byte[] _daemonText = [];
    private byte[] _addressesBytes = [];
    private List<byte[]> _addressesTexts = [];

    public void Dispose()
    {
        _item.Dispose();
        _nested.Dispose();
    }

    /// <summary>Reads one row.</summary>
    /// <returns>The item, valid until the next is read; its first field is the CID, which may not be missing.</returns>
    /// <exception cref="MsgpackException">The value is no status.</exception>
    internal ReadOnlySpan<byte> Read(ref MsgpackReader reader)
    {
        _item.Clear();
        var inPinset = false;
        if (reader.TryNil())
            throw new MsgpackException("the status has no CID");
        var named = reader.IsMap;
        var count = named ? reader.MapHeader() : reader.ArrayHeader();
        var hasCid = false;
        for (var i = 0; i < count; i++)
        {
            var field = named ? IndexOf(reader.Raw()) : i;
            if (reader.TryNil())
                continue;
            switch (field)
            {
                case 0:
                    hasCid = true;
                    _item.Field(V1.PinInfo.CidFieldNumber, reader.Cid().Bytes);
                    break;
                case 1: _item.Field(V1.PinInfo.NameFieldNumber, reader.Raw()); break;
                case 2: _item.Field(V1.PinInfo.PeerFieldNumber, reader.Peer().Bytes); break;
                case 3:
                    inPinset = true;
                    for (var left = reader.ArrayHeader(); left > 0; left--)
                        _item.Field(V1.PinInfo.AllocationsFieldNumber, reader.Peer().Bytes);
                    break;
                case 4:
                    inPinset = true;
                    for (var left = reader.ArrayHeader(); left > 0; left--)
                    {
                        if (!reader.TryNil())
                            _item.Field(V1.PinInfo.OriginsFieldNumber, reader.Raw());
                    }

                    break;
                case 5: Time(V1.PinInfo.CreatedFieldNumber, ref reader); break;
                case 6:
                    for (var left = reader.MapHeader(); left > 0; left--)
                    {
                        _nested.Clear();
                        _nested.Field(MapEntry.Key, reader.Raw());
                        _nested.Field(MapEntry.Value, reader.Raw());
                        _item.Field(V1.PinInfo.MetadataFieldNumber, _nested.Span);
                    }

                    break;
                case 7: _item.Field(V1.PinInfo.PeerNameFieldNumber, reader.Raw()); break;
                case 8: _item.Field(V1.PinInfo.IpfsPeerIdFieldNumber, DaemonText(ref reader)); break;
                case 9: Addresses(ref reader); break;
                case 10: _item.Number(V1.PinInfo.StatusFieldNumber, Unsigned(reader.Int32())); break;
                case 11: Time(V1.PinInfo.TimestampFieldNumber, ref reader); break;
                case 12: _item.Field(V1.PinInfo.ErrorFieldNumber, reader.Raw()); break;
                case 13: _item.Number(V1.PinInfo.AttemptCountFieldNumber, Unsigned(reader.Int32())); break;
                case 14: _item.Number(V1.PinInfo.PriorityPinFieldNumber, reader.Bool() ? 1UL : 0UL); break;
                case 15 when named: _item.Number(V1.PinInfo.FetchRouteFieldNumber, Unsigned(reader.Int32())); break;
                default: reader.Skip(); break;
            }
        }

        if (!hasCid)
            throw new MsgpackException("the status has no CID");
        if (inPinset)
            _item.Number(V1.PinInfo.InPinsetFieldNumber, 1);
        return _item.Span;
    }

    private static ulong Unsigned(int value) => value >= 0 ? (ulong)value : throw new MsgpackException($"expected a non-negative number, found {value}");

    private static int IndexOf(ReadOnlySpan<byte> key)
    {
        for (var i = 0; i < Keys.Length; i++)
        {
            if (key.SequenceEqual(Keys[i]))
                return i;
        }

        return -1;
    }

    private void Time(int field, ref MsgpackReader reader)
    {
        var time = reader.Time();
        if (time.IsZero)
            return;
        _nested.Clear();
        _nested.Number(V1.Time.SecondsFieldNumber, (ulong)time.UnixSeconds);
        _nested.Number(V1.Time.NanosFieldNumber, (ulong)time.Nanosecond);
        _item.Field(field, _nested.Span);
    }

    private ReadOnlySpan<byte> DaemonText(ref MsgpackReader reader)
    {
        var bytes = reader.Peer().Bytes;
        if (!bytes.SequenceEqual(_daemonBytes))
        {
            _daemonText = Encoding.UTF8.GetBytes(PeerId.FromBytes(bytes).ToString());
            _daemonBytes = bytes.ToArray();
        }

        return _daemonText;
    }

    private void Addresses(ref MsgpackReader reader)
    {
        var value = reader.Value();
        if (!value.SequenceEqual(_addressesBytes))
        {
            var inner = new MsgpackReader(value);
            var texts = new List<byte[]>();
            for (var left = inner.ArrayHeader(); left > 0; left--)
            {
                if (inner.Address() is { } address)
                    texts.Add(Encoding.UTF8.GetBytes(address.ToString()));
            }

            _addressesTexts = texts;
            _addressesBytes = value.ToArray();
        }

        foreach (var text in _addressesTexts)
            _item.Field(V1.PinInfo.IpfsPeerAddressesFieldNumber, text);
    }
}
