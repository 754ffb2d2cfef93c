using System.Text;
using Cluster.Hosting.Configuration;
using Cluster.Model.Configuration;
using Libp2p;

namespace Cluster.Hosting.Tests;

/// <summary><c>service.json</c> and <c>identity.json</c> as editors and shells save them.</summary>
public sealed class SavedFileTests : IDisposable
{
    private static readonly Dictionary<string, string> NoEnvironment = [];

    private readonly string _folder = Directory.CreateTempSubdirectory("saved-").FullName;
    private readonly Identity _identity = Identity.Generate();
    private readonly string _configuration;

    public SavedFileTests() => _configuration = DefaultConfiguration.Create(
        "crdt", "pebble", new byte[32], new() { Folder = _folder, Environment = new Dictionary<string, string> { ["CLUSTER_PEERNAME"] = "Käse" } }).ToJson();

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    [Theory]
    [InlineData("utf-8", true)]
    [InlineData("utf-16", true)]
    [InlineData("utf-8", false)]
    [InlineData("utf-16BE", true)]
    public async Task Files_in_other_Unicode_encodings_are_read(string name, bool withMark)
    {
        var encoding = Encoding.GetEncoding(name);
        Save(encoding, withMark);
        Assert.Equal("Käse", (await LoadAsync()).Cluster.PeerName);
        Assert.Equal(_identity.Id, IdentityLoader.Load(_folder, NoEnvironment, static _ => { }).Id);
    }

    [Fact]
    public async Task A_file_in_another_encoding_is_refused_with_its_line()
    {
        Save(Encoding.Latin1, withMark: false);
        var error = await Assert.ThrowsAsync<StartupException>(LoadAsync);
        Assert.Equal($"error loading configurations: {_folder}/service.json: line 4 is not UTF-8 text: save the file as UTF-8", error.Message);
    }

    private void Save(Encoding encoding, bool withMark)
    {
        foreach (var (file, text) in new[] { ("service.json", _configuration), ("identity.json", _identity.ToJson()) })
        {
            var bytes = encoding.GetBytes("\r\n" + text.ReplaceLineEndings("\r\n"));
            File.WriteAllBytes(Path.Combine(_folder, file), withMark ? [.. encoding.GetPreamble(), .. bytes] : bytes);
        }
    }

    private async Task<ClusterConfiguration> LoadAsync() =>
        (await ConfigurationFile.LoadAsync(_folder, NoEnvironment, checkTlsFiles: false, static _ => { }, CancellationToken.None)).Configuration;
}
