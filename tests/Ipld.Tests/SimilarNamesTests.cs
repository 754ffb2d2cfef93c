using System.Security.Cryptography;
using System.Text;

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
        Assert.Equal(SimilarNames.GetSortKey(composed), SimilarNames.GetSortKey(decomposed));
    }

    [Fact]
    public void The_natural_order_ignores_case_and_accents_and_compares_numbers_by_value()
    {
        string[] names = ["0", "9", "010", "a", "\u00c4b", "scan-2", "Scan-10", "scan-10 b2", "scan-10 b11", $"scan-{new string('9', 30)}"];

        Assert.Equal(names, Enumerable.Reverse(names).OrderBy(SimilarNames.GetNaturalKey, StringComparer.Ordinal));
    }

    [Fact]
    public void The_sort_keys_that_databases_store_stay_the_same()
    {
        var letters = string.Concat(Enumerable.Range(0, 0x10000).Select(static code => (char)code).Where(static c => !char.IsSurrogate(c)));

        var hash = SHA256.HashData(Encoding.UTF8.GetBytes(SimilarNames.GetSortKey(letters)));

        Assert.Equal("apfel \u03c3\u03c3 viet", SimilarNames.GetSortKey("\u00c4PFEL \u03a3\u03c2 Vi\u1ec7t"));
        Assert.Equal("4E5A55F9982B361D", Convert.ToHexString(hash, 0, 8));
    }

    [Theory]
    [InlineData("\u00fcBER", "Gru\u0308ber.jpg", true)]
    [InlineData("gr?ber.*", "Gru\u0308ber.jpg", true)]
    [InlineData("uber", "Gru\u0308ber.jpg", true)]
    [InlineData("m\u00fcller", "Muller", true)]
    [InlineData("what?", "what?.txt", true)]
    [InlineData("what?", "whats.txt", false)]
    [InlineData("?\uae00", "\ud55c\uae00", true)]
    [InlineData("*.jpg", "a.jpg.txt", false)]
    [InlineData("", "anything", true)]
    public void A_filter_ignores_case_and_accents(string pattern, string name, bool matches) =>
        Assert.Equal(matches, SimilarNames.CreateFilter(pattern)(name));
}
