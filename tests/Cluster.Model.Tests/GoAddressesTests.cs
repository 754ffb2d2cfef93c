namespace Cluster.Model.Tests;

[Trait("Category", "Golden")]
public class GoAddressesTests
{
    // Protocols that cluster addresses do not use: rejected with another message.
    private static readonly string[] OtherWords = ["onion", "garlic", "certhash", "ip6zone"];

    [Fact]
    public void Invalid_multiaddresses_fail_with_the_error_text_of_v1_1_6() => Golden.All(
        GoldenFiles.Cases("libp2p/multiaddr.json", "bad_text"), golden => Golden.Of(golden, "text")!, golden =>
        {
            var text = Golden.Of(golden, "text")!;
            if (GoAddressParser.TryParseMultiaddr(text, out _, out var error))
                return "accepted";
            return OtherWords.Any(text.Contains) ? null : Golden.Compare(Golden.Of(golden, "error"), error);
        });
}
