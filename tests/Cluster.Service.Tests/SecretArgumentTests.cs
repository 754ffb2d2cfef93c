using Cluster.CommandLine;
using Cluster.Service.Commands;

namespace Cluster.Service.Tests;

public sealed class SecretArgumentTests
{
    [Theory]
    [InlineData("cmk_0123456789abcdef0123456789abcdef")]
    [InlineData("invite1-0123456789abcdef0123456789abcdef")]
    public async Task A_secret_in_place_of_the_directory_is_rejected_and_not_printed(string secret)
    {
        var output = new StringWriter();
        var streams = new StandardStreams(output, output, TextReader.Null, new Dictionary<string, string>());

        Assert.Equal(1, await CommandLineRunner.RunAsync(ServiceProgram.Create(), ["--config", secret, "init"], streams, default));

        Assert.Contains("--config takes the directory", output.ToString());
        Assert.DoesNotContain(secret, output.ToString());
        Assert.False(Directory.Exists(secret));
    }
}
