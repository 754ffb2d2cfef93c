using System.Text;
using Cluster.Model;
using Cluster.Pinset.Transfer;

namespace Cluster.Pinset.Tests;

public sealed class HandwrittenImportTests
{
    [Theory]
    [InlineData("", -1, -1, -1)]
    [InlineData("", 2, 2, -1)]
    [InlineData(",'replication_factor_min':3", -1, 3, -1)]
    [InlineData(",'type':'pin','mode':'direct'", 2, 2, 0)]
    [InlineData(",'max_depth':0", 2, 2, 0)]
    public async Task An_incomplete_entry_becomes_a_pin_that_a_peer_holds(string members, int configured, int factor, int depth)
    {
        var pin = Assert.Single(await ReadAsync("{'cid':'bafkqaalb'" + members + "}", configured));

        Assert.Equal((PinType.Data, new ReplicationFactors(factor, factor), depth), (pin.Type, pin.Options.Replication, pin.MaxDepth));
        Assert.False(pin.IsRemoteFor(StoreFixture.Peer(1)));
    }

    [Theory]
    [InlineData("meta-pin")]
    [InlineData("bad-type")]
    public async Task Other_types_of_an_export_stay_as_they_are(string type)
    {
        var pin = Assert.Single(await ReadAsync($"{{'cid':'bafkqaalb','type':'{type}'}}", 2));

        Assert.Equal((type, default(ReplicationFactors)), (pin.Type.ToText(), pin.Options.Replication));
    }

    [Theory]
    [InlineData("\n", "{'cid':'x'}")]
    [InlineData("\r\n", "{'cid':\n")]
    [InlineData("\r", "{'cid':'bafkqaalb','type':'all'}")]
    public async Task An_error_has_the_line_of_its_entry(string lineEnd, string entry)
    {
        var input = string.Concat(Enumerable.Repeat("{\n'cid':'bafkqaalb'}\nnull\n\n", 5000)) + entry;

        var error = await Assert.ThrowsAsync<StateImportException>(() => ReadAsync(input.ReplaceLineEndings(lineEnd), -1));

        Assert.Equal(20_001, error.Line);
    }

    private static async Task<List<Pin>> ReadAsync(string text, int factor)
    {
        using var input = new MemoryStream(Encoding.UTF8.GetBytes(text.Replace('\'', '"')));
        var options = new StateImportOptions { Defaults = new(new(factor, factor), StoreFixture.Peer(1)) };
        return await StateImport.ReadAsync(input, options, CancellationToken.None).ToListAsync();
    }
}
