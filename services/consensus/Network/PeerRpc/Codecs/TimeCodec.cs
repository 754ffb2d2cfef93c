using Cluster.Model;
using GoRpc.Msgpack;

namespace Cluster.Consensus.PeerRpc.Codecs;

/// <summary>Converts between the model's times and the timestamps of MessagePack. Go's zero time is sent as nil, or left out.</summary>
public static class TimeCodec
{
    public static GoTime Time(this ref MsgpackReader reader) =>
        reader.Timestamp() is var (seconds, nanoseconds) ? GoTime.FromUnix(seconds, nanoseconds) : GoTime.Zero;

    public static void Time(this MsgpackWriter writer, GoTime time)
    {
        if (time.IsZero)
            writer.Nil();
        else
            writer.Timestamp(time.UnixSeconds, (uint)time.Nanosecond);
    }

    public static void Time(this MapWriter map, string key, GoTime time)
    {
        if (!time.IsZero)
            map.Field(key).Time(time);
    }
}
