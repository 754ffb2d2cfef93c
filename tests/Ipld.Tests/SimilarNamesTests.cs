namespace Ipld.Tests;

public sealed class SimilarNamesTests
{
    [Theory]
    [InlineData("Cafe\u0301.txt", "Caf\u00e9.txt")]
    [InlineData("Vie\u0323\u0302t", "Vi\u1ec7t")]
    [InlineData("\u1112\u1161\u11ab\u1100\u1173\u11af", "\ud55c\uae00")]
    [InlineData("\u304b\u3099", "\u304c")]
    [InlineData("\u0438\u0306 \u0301", "\u0439 \u0301")]
    public void A_decomposed_name_equals_the_composed_one(string decomposed, string composed)
    {
        Assert.Equal(composed, SimilarNames.Compose(decomposed));
        Assert.Equal(composed, SimilarNames.Compose(composed));
    }

    [Theory]
    [InlineData("\u00fcBER", "Gru\u0308ber.jpg", true)]
    [InlineData("gr?ber.*", "Gru\u0308ber.jpg", true)]
    [InlineData("uber", "Gru\u0308ber.jpg", false)]
    [InlineData("*.jpg", "a.jpg.txt", false)]
    [InlineData("", "anything", true)]
    public void A_filter_ignores_case_and_normalization(string pattern, string name, bool matches) =>
        Assert.Equal(matches, SimilarNames.CreateFilter(pattern)(name));
}
