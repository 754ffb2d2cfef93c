namespace Cluster.Model.PinLists;

/// <summary>What follows the CIDs of a list. The name "direct debit.pdf" looks like a line of <c>ipfs pin ls</c>.</summary>
public enum PinListFormat
{
    /// <summary>The lines of the list tell it.</summary>
    Detected,

    /// <summary>A name, whatever its first word is.</summary>
    Names,

    /// <summary>The type of the pin and perhaps a name, as <c>ipfs pin ls</c> prints them.</summary>
    PinLs,
}
