using Amazon;
using Amazon.Runtime;
using Amazon.S3;
using Cluster.Outgoing;

namespace Cluster.Backup;

/// <summary>
/// Configures the AWS SDK from the variables and profiles of the AWS tools. The SDK finds most settings itself. The endpoint, the
/// region and the style of addressing depend on each other, and it does not read all of them, so they are set here.
/// </summary>
internal sealed class AwsSettings
{
    private static readonly TimeSpan SignInTimeout = TimeSpan.FromSeconds(20);

    private readonly Func<string, string?> _environment;
    private readonly AwsProfiles _profiles;
    private readonly ClientFactory _clients;

    /// <exception cref="BackupException">The file of authorities cannot be used.</exception>
    public AwsSettings(Func<string, string?> environment, Action<string>? warn = null)
    {
        _environment = environment;
        _profiles = ReadProfiles();
        _clients = new(new(environment, warn), ReadTrust());
    }

    public string? Region => Read("AWS_REGION") ?? Read("AWS_DEFAULT_REGION") ?? Find("region");

    /// <summary>The profile that the user has named; null for the default one.</summary>
    public string? ProfileName => Read("AWS_PROFILE") ?? Read("AWS_DEFAULT_PROFILE");

    private string? Home => Read("HOME") ?? Read("USERPROFILE");

    public AmazonS3Config ConfigureS3()
    {
        var configuration = Configure(new AmazonS3Config(), "s3", Region);
        configuration.ForcePathStyle =
            Find("s3.addressing_style") switch { "path" => true, "virtual" => false, _ => FindEndpoint("s3") is not null };

        // Many other servers than Amazon's reject the SDK's newer checksums, or ignore them. They all check Content-MD5.
        if ((Read("AWS_REQUEST_CHECKSUM_CALCULATION") ?? Find("request_checksum_calculation")) is null)
            configuration.RequestChecksumCalculation = RequestChecksumCalculation.WHEN_REQUIRED;
        if ((Read("AWS_RESPONSE_CHECKSUM_VALIDATION") ?? Find("response_checksum_validation")) is null)
            configuration.ResponseChecksumValidation = ResponseChecksumValidation.WHEN_REQUIRED;
        return configuration;
    }

    /// <summary>Sets the endpoint, region, proxy and authorities of a service, which is named as in a profile.</summary>
    public T Configure<T>(T configuration, string service, string? region)
        where T : ClientConfig
    {
        configuration.HttpClientFactory = _clients;
        if (FindEndpoint(service) is { } endpoint)
            (configuration.ServiceURL, configuration.AuthenticationRegion) = (endpoint, region ?? "us-east-1");
        else if (region is not null)
            configuration.RegionEndpoint = RegionEndpoint.GetBySystemName(region);
        return configuration;
    }

    public string? Read(string variable) => _environment(variable) is { Length: > 0 } value ? value : null;

    /// <summary>Reads the two files as they are now.</summary>
    public AwsProfiles ReadProfiles() => new(FindFile("AWS_CONFIG_FILE", "config"), FindFile("AWS_SHARED_CREDENTIALS_FILE", "credentials"));

    public string ExpandHome(string path) => path is ['~', '/' or '\\', ..] ? Home + path[1..] : path;

    private string? FindEndpoint(string service)
    {
        var ignores = Read("AWS_IGNORE_CONFIGURED_ENDPOINT_URLS") ?? Find("ignore_configured_endpoint_urls");
        var key = $"{service}.endpoint_url";
        return "true".Equals(ignores, StringComparison.OrdinalIgnoreCase) ? null
            : Read($"AWS_ENDPOINT_URL_{service.ToUpperInvariant()}") ?? Read("AWS_ENDPOINT_URL")
                ?? Find(key, $"services {Find("services")}") ?? Find(key) ?? Find("endpoint_url");
    }

    /// <summary>As in the AWS tools, a bundle replaces the authorities of the system.</summary>
    private ServerTrust ReadTrust()
    {
        if ((Read("AWS_CA_BUNDLE") ?? Find("ca_bundle")) is not { } path)
            return ServerTrust.Default;
        try
        {
            return new(AuthorityFile.Parse(File.ReadAllBytes(ExpandHome(path))), includesSystem: false);
        }
        catch (Exception error) when (error is IOException or UnauthorizedAccessException or FormatException)
        {
            throw new BackupException($"cannot use {path}, which AWS_CA_BUNDLE or the profile's ca_bundle names: {error.Message}", error);
        }
    }

    private string? Find(string key, string? section = null) => _profiles.Find(section ?? ProfileName ?? AwsProfiles.Default, key);

    private string? FindFile(string variable, string file) =>
        Read(variable) is { } path ? ExpandHome(path) : Home is null ? null : Path.Combine(Home, ".aws", file);

    private sealed class ClientFactory(ProxyVariables proxies, ServerTrust trust) : HttpClientFactory
    {
        public override HttpClient CreateHttpClient(IClientConfig clientConfig)
        {
            var handler = OutgoingHttp.CreateHandler(proxies, trust);
            handler.AllowAutoRedirect = clientConfig.AllowAutoRedirect;

            // The store watches the progress of each of its requests.
            var timeout = clientConfig is AmazonS3Config ? Timeout.InfiniteTimeSpan : SignInTimeout;
            return new(new ProxyPasswordHandler(handler)) { Timeout = timeout };
        }

        public override bool UseSDKHttpClientCaching(IClientConfig clientConfig) => true;

        public override bool DisposeHttpClientsAfterUse(IClientConfig clientConfig) => false;
    }
}
