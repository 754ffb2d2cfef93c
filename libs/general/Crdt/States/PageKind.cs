namespace Crdt.States;

/// <summary>The first byte of a page of a state. The kinds come in this order.</summary>
internal enum PageKind : byte
{
    /// <summary>The <see cref="States.Frontier"/>; once.</summary>
    Frontier = 1,

    /// <summary>The block of a tip.</summary>
    Block = 2,

    /// <summary>The next of all <see cref="StateEntry"/> items.</summary>
    Entries = 3,

    /// <summary>There are no further entries; once.</summary>
    EndOfEntries = 4,

    /// <summary>Rows of the seen set.</summary>
    Seen = 5,

    /// <summary>The number of the pages before, and their hash; once.</summary>
    Trailer = 6,
}
