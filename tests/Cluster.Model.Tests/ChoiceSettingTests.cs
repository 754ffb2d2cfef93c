using System.Text.Json;
using Cluster.Model.Configuration;

namespace Cluster.Model.Tests;

public sealed class ChoiceSettingTests
{
    [Theory]
    [InlineData("""{"access": true}""", "use open or keys")]
    [InlineData("""{"serve": ["pins"]}""", "use sites, pins, blocks or stored")]
    public void A_value_of_another_type_is_refused_with_the_valid_words(string json, string expected)
    {
        var error = Assert.Throws<ConfigurationException>(() => Read<ContentApiSection>(json));

        Assert.EndsWith(expected, error.Message, StringComparison.Ordinal);
    }

    private static RawSettings Read<T>(string json)
        where T : ISection<T> => SettingsReader.Read(T.Schema, JsonElement.Parse(json));
}
