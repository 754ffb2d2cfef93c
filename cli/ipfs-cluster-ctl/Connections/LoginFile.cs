using System.Text.Json;
using System.Text.Json.Nodes;
using Cluster.Ctl.Platform;
using Cluster.Model;
using DurableFiles;

namespace Cluster.Ctl.Connections;

/// <summary>The file in the user's configuration folder that keeps the URL and the key of <c>login</c>.</summary>
internal sealed record LoginFile(string Location)
{
    public const string Variable = "IPFS_CLUSTER_LOGIN";

    /// <summary>Returns the file's place; null if the environment names no home, as in some containers.</summary>
    public static LoginFile? Find(IReadOnlyDictionary<string, string> environment)
    {
        string? Get(string name, string below = "") =>
            environment.GetValueOrDefault(name) is { Length: > 0 } path ? Path.Join(path, below) : null;
        if (Get(Variable) is { } given)
            return new(Path.GetFullPath(given));

        // Windows copies APPDATA to the servers of a domain, but not LOCALAPPDATA.
        var folder = OperatingSystem.IsWindows() ? Get("LOCALAPPDATA") : Get("XDG_CONFIG_HOME") ?? Get("HOME", ".config");
        return folder is null ? null : new(Path.Join(folder, CtlProgram.Name, "login.json"));
    }

    /// <summary>Returns the login; null if there is none.</summary>
    /// <exception cref="CommandException">The file cannot be read.</exception>
    public Connection? Read()
    {
        try
        {
            if (!File.Exists(Location))
                return null;
            var json = JsonNode.Parse(File.ReadAllText(Location));
            var url = (string?)json?["url"] ?? string.Empty;
            return new(
                ApiUrl.Format(ApiUrl.Parse(url)),
                (string?)json?["key"] ?? string.Empty,
                (bool?)json?["force_http"] ?? false,
                (bool?)json?["no_check_certificate"] ?? false,
                (string?)json?["ca_file"] ?? string.Empty);
        }
        catch (Exception error) when (error is IOException or UnauthorizedAccessException)
        {
            throw new CommandException($"reading {Location}", ErrorText.Describe(error));
        }
        catch (Exception error) when (error is JsonException or InvalidOperationException or ArgumentException or CommandException)
        {
            // The parser's message could quote the key.
            throw new CommandException($"reading {Location}", "the file is damaged. Replace it with \"login URL\", or run \"logout\".");
        }
    }

    /// <summary>Replaces the file in one step. The key is never in a file that others can read.</summary>
    public void Write(Connection login)
    {
        PrivateFolder.Create(Path.GetDirectoryName(Location)!);
        using var content = new MemoryStream();
        using (var json = new Utf8JsonWriter(content, new() { Indented = true }))
        {
            json.WriteStartObject();
            json.WriteString("url", login.Host);
            json.WriteString("key", login.Key);
            json.WriteBoolean("force_http", login.ForceHttp);
            json.WriteBoolean("no_check_certificate", login.SkipCertificateCheck);
            json.WriteString("ca_file", login.CaFile);
            json.WriteEndObject();
        }

        AtomicFile.Write(Location, content.ToArray(), new() { TemporaryPath = $"{Location}.{Guid.NewGuid():N}" });
    }
}
