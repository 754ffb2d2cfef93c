namespace GoRpc.Msgpack;

/// <summary>Enumerates the fields of a struct, which is encoded as a map or as a list in the order of its declaration.</summary>
public struct StructCursor(string[] fields, int count, bool named)
{
    private int next;

    /// <summary>Moves to the next field, whose value must be read or skipped.</summary>
    /// <param name="reader">The reader, positioned at the field.</param>
    /// <param name="field">Index of the declared field; -1 for an unknown one.</param>
    /// <returns>False at the end.</returns>
    public bool Next(ref MsgpackReader reader, out int field)
    {
        field = -1;
        if (next == count) return false;
        if (named)
        {
            var key = reader.Text();
            field = Array.IndexOf(fields, key);
        }
        else if (next < fields.Length)
        {
            field = next;
        }
        next++;
        return true;
    }
}
