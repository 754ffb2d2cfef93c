namespace Cluster.Model.PinLists;

/// <summary>Finds the content path in a link to an IPFS gateway. The link itself is never requested.</summary>
internal static class GatewayUrl
{
    /// <summary>Returns the path for <c>https://host/ipfs/CID/a</c> or <c>https://CID.ipfs.host/a</c>; null for other text.</summary>
    public static string? ToPath(string text)
    {
        if (!Uri.TryCreate(text, UriKind.Absolute, out var url) || url.Scheme is not ("http" or "https"))
            return null;
        var path = Uri.UnescapeDataString(url.AbsolutePath);
        return url.Host.Split('.') switch
        {
            [var cid, "ipfs", _, ..] when Ipld.Cid.TryParse(cid, out _, out _) => $"/ipfs/{cid}{path}",
            _ when path.Split('/') is ["", "ipfs" or "ipns", not "", ..] => path,

            // A DNS name has to fit into one label, so its dots are written as dashes, and its dashes twice.
            [var name, "ipns", _, ..] => $"/ipns/{string.Join('-', name.Split("--").Select(part => part.Replace('-', '.')))}{path}",
            _ => null,
        };
    }
}
