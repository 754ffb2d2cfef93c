using Cluster.Model;
using Cluster.Model.Configuration;

namespace Cluster.Hosting.Configuration;

/// <summary>Reads <c>service.json</c> with the environment, and fetches the configuration if the file contains only a source URL.</summary>
public static class ConfigurationFile
{
    /// <summary>The file's name in the configuration folder.</summary>
    public const string Name = "service.json";

    /// <summary>Variable with the path of the configuration that the supervisor fetched, so that the five services use the same one and it is fetched only once.</summary>
    public const string FetchedVariable = "CLUSTER_FETCHED_CONFIGURATION";

    /// <summary>
    /// Set by <c>daemon --consensus</c>: which section of <c>consensus</c> counts when the file has both. It must be one that the file has.
    /// </summary>
    public const string ConsensusVariable = "CLUSTER_CONSENSUS";

    /// <summary>Loads the configuration of a folder.</summary>
    /// <param name="folder">The configuration folder.</param>
    /// <param name="environment">The environment variables.</param>
    /// <param name="checkTlsFiles">Whether configured certificates and keys must be readable.</param>
    /// <param name="log">Receives v1.1.6's log messages, also after an error.</param>
    /// <param name="cancellationToken">Cancels a fetch.</param>
    /// <exception cref="StartupException">The configuration cannot be loaded: <c>error loading configurations: …</c>.</exception>
    public static Task<LoadedConfiguration> LoadAsync(
        string folder,
        IReadOnlyDictionary<string, string> environment,
        bool checkTlsFiles,
        Action<ConfigurationLogLine> log,
        CancellationToken cancellationToken)
    {
        ArgumentNullException.ThrowIfNull(folder);
        ArgumentNullException.ThrowIfNull(environment);
        var surroundings = new ConfigurationContext
        {
            Folder = folder,
            Environment = environment,
            HostName = System.Environment.MachineName,
            ReadFile = checkTlsFiles ? File.ReadAllBytes : null,
        };
        return LoadAsync(surroundings, inheritsPaths: true, log, cancellationToken);
    }

    /// <summary>Loads the configuration of a context's folder. No fetched path may leave it, not even one that was in use.</summary>
    /// <exception cref="StartupException">The configuration cannot be loaded.</exception>
    public static Task<LoadedConfiguration> LoadAsync(
        ConfigurationContext surroundings, Action<ConfigurationLogLine> log, CancellationToken cancellationToken) =>
        LoadAsync(surroundings, inheritsPaths: false, log, cancellationToken);

    private static async Task<LoadedConfiguration> LoadAsync(
        ConfigurationContext surroundings, bool inheritsPaths, Action<ConfigurationLogLine> log, CancellationToken cancellationToken)
    {
        ArgumentNullException.ThrowIfNull(surroundings);
        ArgumentNullException.ThrowIfNull(log);
        var (folder, environment) = (surroundings.Folder, surroundings.Environment);
        var isFetched = environment.TryGetValue(FetchedVariable, out var fetchedPath);
        var text = string.Empty;
        try
        {
            if (isFetched)
                return new LoadedConfiguration(Logged(ConfigurationLoader.Load(await File.ReadAllTextAsync(fetchedPath!, cancellationToken), surroundings)), null);
            text = await ReadAsync(Path.Combine(folder, Name), log, cancellationToken);
            return ConfigurationLoader.SourceOf(text) is { } url
                ? await LoadFromSourceAsync(url)
                : new LoadedConfiguration(Logged(ConfigurationLoader.Load(text, surroundings)), null);
        }
        catch (ConfigurationSourceException error)
        {
            log(new ConfigurationLogLine("ERROR", "config", $"error fetching {error.Url}: {error.Reason}"));
            throw CreateLoadError(error.Message, error);
        }
        catch (ConfigurationException error)
        {
            foreach (var line in error.Log)
                log(line);
            // v1.1.6 does not name the file that is no valid JSON.
            var path = Path.Combine(folder, Name);
            var isLocal = !isFetched && error.IsInvalidJson;
            var position = GoJsonSyntax.GetErrorPosition(text) is var (row, column) ? $", line {row}, column {column}" : string.Empty;
            throw CreateLoadError(isLocal ? $"{error.Message} ({path}{position})" : error.Message, error);
        }

        async Task<LoadedConfiguration> LoadFromSourceAsync(string url)
        {
            isFetched = true;
            log(new ConfigurationLogLine("INFO", "config", "loading configuration from " + url));
            var source = new ConfigurationSource(folder, url);
            var cache = await source.ReadCachedAsync(cancellationToken);
            surroundings = surroundings with { InheritedConfiguration = inheritsPaths ? cache?.Inherited : null, SourceFile = text };
            string fetched;
            try
            {
                fetched = await source.FetchAsync(warning => log(new ConfigurationLogLine("WARN", "config", warning)), cancellationToken);
            }
            catch (ConfigurationSourceException error) when (error.IsTemporary)
            {
                if (cache is not var (cached, fetchedAt, _))
                    throw;
                log(new ConfigurationLogLine("WARN", "config", $"error fetching {url}: {error.Reason}. Using the configuration that it had at {fetchedAt:yyyy-MM-dd HH:mm:ss} UTC"));
                return new LoadedConfiguration(Logged(ConfigurationLoader.LoadFetched(cached, url, surroundings)), cached) { SourceError = error, FetchedAt = fetchedAt };
            }

            // A fetched configuration with another source is rejected; the log contains its URL.
            if (ConfigurationLoader.SourceOf(fetched) is { } second)
                log(new ConfigurationLogLine("INFO", "config", "loading configuration from " + second));
            var configuration = Logged(ConfigurationLoader.LoadFetched(fetched, url, surroundings));
            var now = TimeProvider.System.GetUtcNow();
            try
            {
                source.Cache(fetched, surroundings.InheritedConfiguration, now);
            }
            catch (Exception error) when (error is IOException or UnauthorizedAccessException)
            {
                log(new ConfigurationLogLine("WARN", "config", $"the configuration of {url} cannot be cached: {error.Message}"));
            }

            return new LoadedConfiguration(configuration, fetched) { FetchedAt = now };
        }

        ClusterConfiguration Logged(ClusterConfiguration configuration)
        {
            foreach (var line in configuration.Log)
                log(line);
            return environment.TryGetValue(ConsensusVariable, out var consensus) ? WithConsensus(configuration, consensus) : configuration;
        }
    }

    /// <summary>Returns the reason why a file cannot be read, in Go's wording: <c>open PATH: no such file or directory</c>.</summary>
    public static string Reason(string path, Exception error) => $"open {path}: " + error switch
    {
        UnauthorizedAccessException when Directory.Exists(path) => "is a directory",
        null => "",
        _ => ErrorText.Cause(error),
    };

    private static ClusterConfiguration WithConsensus(ClusterConfiguration configuration, string consensus)
    {
        if (!configuration.Runs("consensus." + consensus))
        {
            throw new StartupException(
                "choosing consensus",
                $"\"{consensus}\" was asked for, but the configuration has no section consensus.{consensus}: leave --consensus out, or initialise with it");
        }

        return configuration with
        {
            Present = configuration.Present
                .Where(component => !component.StartsWith("consensus.", StringComparison.Ordinal) || component == "consensus." + consensus)
                .ToHashSet(StringComparer.Ordinal),
        };
    }

    private static async Task<string> ReadAsync(string path, Action<ConfigurationLogLine> log, CancellationToken cancellationToken)
    {
        try
        {
            return TextFileDecoder.Decode(await File.ReadAllBytesAsync(path, cancellationToken));
        }
        catch (FormatException error)
        {
            throw new ConfigurationException($"{path}: {error.Message}", error) { Log = [new("ERROR", "config", $"error reading the configuration file: {error.Message}")] };
        }
        catch (Exception error) when (error is IOException or UnauthorizedAccessException)
        {
            var reason = Reason(path, error);
            log(new ConfigurationLogLine("ERROR", "config", "error reading the configuration file: " + reason));
            throw CreateLoadError(reason, error);
        }
    }

    internal static StartupException CreateLoadError(string reason, Exception? error = null) =>
        new("loading configurations", reason, error) { Cause = StartupCause.ConfigurationNotLoaded };
}
