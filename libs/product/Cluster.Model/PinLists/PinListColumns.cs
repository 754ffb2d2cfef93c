namespace Cluster.Model.PinLists;

/// <summary>The titles that exports and spreadsheets give the columns of a list, the preferred one first.</summary>
internal static class PinListColumns
{
    public static readonly string[] Cid = ["cid", "ipfscid", "rootcid", "ipfspinhash", "ipfshash", "hash"];
    public static readonly string[] Name = ["name", "pinname", "filename", "label", "title"];

    /// <summary>Returns a title in lower case, without spaces, quotes and other marks.</summary>
    public static string Normalize(string title) => string.Concat(title.Where(char.IsLetterOrDigit)).ToLowerInvariant();
}
