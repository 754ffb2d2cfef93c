using System.Text;
using Cluster.Contracts;
using Cluster.Contracts.V1;
using Cluster.Model;
using Cluster.Model.PinningService;
using Google.Protobuf;
using Google.Protobuf.Collections;
using Libp2p;

namespace Cluster.Gateway.Json;

/// <summary>Writes fields of messages that several JSON objects have in common.</summary>
internal static class JsonFields
{
    private static readonly bool IsUniversal = TimeZoneInfo.Local.HasSameRules(TimeZoneInfo.Utc) && TimeZoneInfo.Local.BaseUtcOffset == TimeSpan.Zero;

    public static void Peers(ref GoJsonWriter json, RepeatedField<ByteString> peers)
    {
        json.Raw((byte)'[');
        for (int i = 0; i < peers.Count; i++)
        {
            if (i > 0) json.Raw((byte)',');
            json.PeerId(peers[i].Span);
        }

        json.Raw((byte)']');
    }

    public static void Addresses(ref GoJsonWriter json, RepeatedField<ByteString> addresses)
    {
        json.Raw((byte)'[');
        bool first = true;
        foreach (ByteString bytes in addresses)
        {
            if (!Multiaddr.TryFromBytes(bytes.Span, out Multiaddr? address, out _)) continue;
            if (!first) json.Raw((byte)',');
            first = false;
            json.String(address!.ToString());
        }

        json.Raw((byte)']');
    }

    public static void Strings(ref GoJsonWriter json, RepeatedField<string> texts)
    {
        json.Raw((byte)'[');
        for (int i = 0; i < texts.Count; i++)
        {
            if (i > 0) json.Raw((byte)',');
            json.String(texts[i]);
        }

        json.Raw((byte)']');
    }

    /// <summary>Writes a time in the time zone of the server, as v1.1.6 does, or <c>0001-01-01T00:00:00Z</c> if it is missing.</summary>
    public static void LocalTime(ref GoJsonWriter json, Time? time) => json.Time(ToLocalTime(time.ToModel()));

    /// <summary>Returns the time with the offset of the server's time zone.</summary>
    public static GoTime ToLocalTime(GoTime time) =>
        IsUniversal || time.IsZero ? time : time.WithOffset((int)TimeZoneInfo.Local.GetUtcOffset(time.ToDateTimeOffset()).TotalMinutes);

    public static GoTime ToGoTime(Time? time) => time.ToModel();

    /// <summary>Writes a map sorted by the UTF-8 bytes of its keys.</summary>
    public static void Map(ref GoJsonWriter json, MapField<string, string> map)
    {
        json.Raw((byte)'{');
        bool first = true;
        foreach (string key in SortedKeys(map))
        {
            if (!first) json.Raw((byte)',');
            first = false;
            json.String(key);
            json.Raw((byte)':');
            json.String(map[key]);
        }

        json.Raw((byte)'}');
    }

    /// <summary>Metadata of a pin without the mark that the Pinning Service API sets; <c>null</c> or an empty object when nothing is left.</summary>
    public static void Metadata(ref GoJsonWriter json, MapField<string, string> metadata, bool nullWhenEmpty)
    {
        if (MarkCodec.IsIn(metadata))
        {
            metadata = metadata.Clone();
            MarkCodec.Remove(metadata);
        }

        if (metadata.Count > 0 || !nullWhenEmpty) Map(ref json, metadata);
        else json.Null();
    }

    public static string[] SortedKeys<T>(MapField<string, T> map)
    {
        string[] keys = [.. map.Keys];
        if (keys.Length > 1) Array.Sort(keys, static (a, b) => Encoding.UTF8.GetBytes(a).AsSpan().SequenceCompareTo(Encoding.UTF8.GetBytes(b)));
        return keys;
    }

    /// <summary>Fills <paramref name="order"/> with the indexes of the items, sorted by the text of their peer IDs.</summary>
    public static void SortByPeer(Span<int> order, Func<int, ByteString> peerOf)
    {
        for (int i = 0; i < order.Length; i++) order[i] = i;
        for (int i = 1; i < order.Length; i++)
        {
            for (int j = i; j > 0 && PeerIdTextCache.GetText(peerOf(order[j - 1]).Span).SequenceCompareTo(PeerIdTextCache.GetText(peerOf(order[j]).Span)) > 0; j--)
                (order[j - 1], order[j]) = (order[j], order[j - 1]);
        }
    }
}
