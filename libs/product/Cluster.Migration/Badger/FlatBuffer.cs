using System.Buffers.Binary;

namespace Cluster.Migration.Badger;

/// <summary>Reads a FlatBuffer: tables with a list of the places of their fields. Every place is checked.</summary>
internal readonly struct FlatBuffer(byte[] data)
{
    /// <summary>The outermost table.</summary>
    public int Root => Follow(0);

    /// <summary>Returns the tables of a list.</summary>
    public IEnumerable<int> GetTables(int table, int field)
    {
        var list = GetList(table, field, 4, out var count);
        for (var i = 0; i < count; i++)
            yield return Follow(list + (i * 4));
    }

    /// <summary>Returns a byte sequence.</summary>
    public ReadOnlySpan<byte> GetBytes(int table, int field)
    {
        var list = GetList(table, field, 1, out var count);
        return data.AsSpan(list, count);
    }

    /// <summary>Returns a number; 0 if the field is missing.</summary>
    public uint GetNumber(int table, int field) => Find(table, field) is var place and > 0 ? Read(place) : 0;

    private int GetList(int table, int field, int width, out int count)
    {
        count = 0;
        if (Find(table, field) is not (var place and > 0))
            return 0;
        var list = Follow(place);
        var length = Read(list);
        if (length > (data.Length - list - 4) / width)
            throw new UnreadableDataException("a list of the index is incomplete");
        count = (int)length;
        return list + 4;
    }

    private int Find(int table, int field)
    {
        var fields = table - (long)(int)Read(table);
        if (fields < 0 || fields + 4 > data.Length)
            throw new UnreadableDataException("the index of a table is damaged");
        var entry = (int)fields + 4 + (field * 2);
        if (entry + 2 > fields + BinaryPrimitives.ReadUInt16LittleEndian(data.AsSpan((int)fields)) || entry + 2 > data.Length)
            return 0;
        var offset = BinaryPrimitives.ReadUInt16LittleEndian(data.AsSpan(entry));
        return offset == 0 ? 0 : table + offset;
    }

    private int Follow(int place)
    {
        var target = place + (long)Read(place);
        return target <= data.Length - 4 ? (int)target : throw new UnreadableDataException("the index of a table is damaged");
    }

    private uint Read(int place) =>
        place >= 0 && place <= data.Length - 4 ? BinaryPrimitives.ReadUInt32LittleEndian(data.AsSpan(place)) : throw new UnreadableDataException("the index of a table is damaged");
}
