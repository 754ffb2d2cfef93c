namespace Cluster.Compatibility.Tests;

/// <summary>
/// Our shards link their blocks as raw, so they and their cluster DAGs have other CIDs than those of v1.1.6. Everything else is compared as
/// recorded. The new CIDs come from Kubo: each recorded node was read with <c>dag get</c>, given raw links and stored with <c>dag put</c>.
/// </summary>
internal static class ShardScenario
{
    private static readonly (string Recorded, string Ours)[] Cids =
    [
        ("bafyreiancvh7e3zximmfmli5wwjlbmctzk5y6zundifgwwrsmoj35m6mwq", "bafyreibvfm2tyhv2kz7y6rayvrabsz56tdohjaathexekjcyejgk6fbkm4"),
        ("bafyreigecllxhaqt6cbjk6ciqfmg3hpdqh2dttuuf2sgtixdnv62xay6ye", "bafyreifokjvebdqsqne45uumluozh6t7zlxbhoxheddnog5m3csnajrgoe"),
        ("bafyreieerridyp4sjrlxbdjs2iruk3ujvnltteaz5525lhr6tgtk23zcxa", "bafyreibfhkvfrepgu56d5u6sp5mmkbmmgq4fnv55svdnu3cf5xbaldp6xe"),
        ("bafyreiee5aljlaqfvdmie5f6yljr5iujwicktyhkur3aa2x2ma5nl7fywe", "bafyreigacnv7kfw76khb3yax3xvokljr2b4y3yn3qj7myae3qyslznxxcm"),
        ("bafyreiagdkegaphsbi5c2krayozvmmiyrqbc3xfoqyioo3fw6ekyhsfy6y", "bafyreihbpcezi75suyfvqdsxkc5hj6ddvi3st6ir7ryqhamnidbksudorq"),
        ("bafyreibyixee4umen7zxyhkqrbmbtwno4whpolbc7wcmwqwkfopw4xpsvm", "bafyreiadmz7uqqub2jr7cku42xxzvsxc3ircrvc3chshsx6ok3jm7bn7yu"),
    ];

    public static async Task AdaptAsync(string file)
    {
        var recorded = await File.ReadAllTextAsync(file);
        await File.WriteAllTextAsync(file, Cids.Aggregate(recorded, static (text, cid) => text.Replace(cid.Recorded, cid.Ours)));
    }
}
