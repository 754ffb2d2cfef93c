using System.Text.Json;
using Cluster.Model;
using Ipld;

namespace Cluster.Backup;

/// <summary>A line of <c>state export</c>, with the few fields that say which blocks it needs.</summary>
public sealed record PinsetEntry(byte[] Line, Cid Cid, PinType Type, int MaxDepth, Cid Reference)
{
    /// <summary>Whether it is a claim or a system record. These are stored as meta-pins, but have no content.</summary>
    public bool IsRecord => Type == PinType.Meta && !Reference.IsDefined;

    /// <summary>Whether it is the record of a denied CID, which is told by the fixed start of the record's own CID.</summary>
    public bool IsDenial => IsRecord && Cid.Multihash.Digest.StartsWith("cluster-sited"u8);

    /// <summary>Whether it is the record of a user, which is told in the same way.</summary>
    public bool IsUser => IsRecord && Cid.Multihash.Digest.StartsWith("cluster-useru"u8);

    /// <summary>Whether it repeats the pin before it. An export does that to divide a great many records of one pin into groups.</summary>
    public bool IsRepeated { get; init; }

    /// <summary>Whether it is a pin that has not come before.</summary>
    public bool IsNewPin => !IsRecord && !IsRepeated;

    /// <summary>Whether it is the root of a sharded file, whose blocks belong to the pins of its list and its shards.</summary>
    public bool IsSharded => Type == PinType.Meta && Reference.IsDefined;

    /// <summary>The blocks that a pin needs. IPFS daemons know no other depths than one block and all blocks.</summary>
    internal Dag Content => IsSharded ? new(Reference, IsRecursive: true) : new(Cid, IsRecursive: MaxDepth != PinDepth.Direct);

    /// <summary>Parses all fields, which takes several times as long.</summary>
    /// <exception cref="FormatException">The line is not a pin.</exception>
    public Pin ToPin() => ApiJsonReader.ReadPin(Line);

    /// <exception cref="FormatException">The line is not an entry.</exception>
    internal static PinsetEntry Parse(byte[] line)
    {
        var cid = default(Cid);
        var type = PinType.Bad;
        var depth = (int?)null;
        var reference = default(Cid);
        try
        {
            var json = new Utf8JsonReader(line);
            json.Read();
            while (json.Read() && json.TokenType == JsonTokenType.PropertyName)
            {
                if (json.ValueTextEquals("cid"u8) && json.Read())
                    cid = Cid.Parse(json.GetString() ?? "");
                else if (json.ValueTextEquals("type"u8) && json.Read())
                    type = PinTypes.Parse(json.GetString());
                else if (json.ValueTextEquals("max_depth"u8) && json.Read())
                    depth = json.GetInt32();
                else if (json.ValueTextEquals("reference"u8) && json.Read())
                    reference = json.GetString() is { Length: > 0 } text ? Cid.Parse(text) : default;
                else
                    json.Skip();
            }
        }
        catch (Exception error) when (error is JsonException or InvalidOperationException)
        {
            throw new FormatException(error.Message, error);
        }

        return cid.IsDefined && depth is { } maxDepth
            ? new(line, cid, type, maxDepth, reference)
            : throw new FormatException("an entry lacks its CID or its depth");
    }
}

/// <summary>Parses the lines of one export in their order.</summary>
internal sealed class PinsetParser
{
    private Cid _lastPin;

    /// <exception cref="FormatException">The line is not an entry.</exception>
    public PinsetEntry Parse(byte[] line)
    {
        var entry = PinsetEntry.Parse(line);
        if (entry.IsRecord)
            return entry;
        var isRepeated = entry.Cid == _lastPin;
        _lastPin = entry.Cid;
        return isRepeated ? entry with { IsRepeated = true } : entry;
    }
}

/// <summary>A root block, alone or with everything below it.</summary>
internal readonly record struct Dag(Cid Root, bool IsRecursive);
