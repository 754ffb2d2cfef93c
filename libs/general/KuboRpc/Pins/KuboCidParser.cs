using Ipld;

namespace KuboRpc;

/// <summary>Parses CIDs in responses of IPFS daemons: any base, with or without <c>/ipfs/</c>.</summary>
internal static class KuboCidParser
{
    private const string Prefix = "/ipfs/";

    /// <exception cref="InvalidKuboResponseException">The text is no CID.</exception>
    public static Cid Parse(string text)
    {
        var bare = text.StartsWith(Prefix, StringComparison.Ordinal) ? text[Prefix.Length..] : text;
        return Cid.TryParse(bare, out var cid, out var why) ? cid : throw new InvalidKuboResponseException($"invalid CID \"{text}\" from the IPFS daemon: {why}");
    }
}
