using Amazon;
using Amazon.Runtime;
using Amazon.S3;

namespace Cluster.Backup;

/// <summary>
/// Configures the AWS SDK from the variables and profiles of the AWS tools. The SDK finds the credentials and most settings itself. The
/// endpoint, the region and the style of addressing depend on each other, and it does not read all of them, so they are set here.
/// </summary>
internal static class S3Settings
{
    /// <param name="environment">Returns the value of a variable.</param>
    public static AmazonS3Config Create(Func<string, string?> environment)
    {
        var (name, home) = (Read("AWS_PROFILE") ?? "default", Read("HOME") ?? Read("USERPROFILE"));
        string[] lines = [.. ReadFile("AWS_CONFIG_FILE", "config"), .. ReadFile("AWS_SHARED_CREDENTIALS_FILE", "credentials")];
        var region = Read("AWS_REGION") ?? Read("AWS_DEFAULT_REGION") ?? Find("region");
        var ignores = Read("AWS_IGNORE_CONFIGURED_ENDPOINT_URLS") ?? Find("ignore_configured_endpoint_urls");
        var endpoint = "true".Equals(ignores, StringComparison.OrdinalIgnoreCase) ? null
            : Read("AWS_ENDPOINT_URL_S3") ?? Read("AWS_ENDPOINT_URL") ?? Find("s3.endpoint_url", $"services {Find("services")}")
                ?? Find("s3.endpoint_url") ?? Find("endpoint_url");
        var configuration = new AmazonS3Config
        {
            ForcePathStyle = Find("s3.addressing_style") switch { "path" => true, "virtual" => false, _ => endpoint is not null },
        };
        if (endpoint is not null)
            (configuration.ServiceURL, configuration.AuthenticationRegion) = (endpoint, region ?? "us-east-1");
        else if (region is not null)
            configuration.RegionEndpoint = RegionEndpoint.GetBySystemName(region);

        // Many other servers than Amazon's reject the SDK's newer checksums, or ignore them. They all check Content-MD5.
        if ((Read("AWS_REQUEST_CHECKSUM_CALCULATION") ?? Find("request_checksum_calculation")) is null)
            configuration.RequestChecksumCalculation = RequestChecksumCalculation.WHEN_REQUIRED;
        if ((Read("AWS_RESPONSE_CHECKSUM_VALIDATION") ?? Find("response_checksum_validation")) is null)
            configuration.ResponseChecksumValidation = ResponseChecksumValidation.WHEN_REQUIRED;
        return configuration;

        string? Read(string variable) => environment(variable) is { Length: > 0 } value ? value : null;

        string? Find(string key, string? section = null) => ReadProfile(lines, section ?? name).LastOrDefault(at => at.Key == key).Value;

        string[] ReadFile(string variable, string file) =>
            (Read(variable) ?? (home is null ? null : Path.Combine(home, ".aws", file))) is { } path && File.Exists(path)
                ? File.ReadAllLines(path)
                : [];
    }

    /// <summary>Returns the settings of a section, each with the first word of its value. A nested key is <c>parent.key</c>.</summary>
    internal static IEnumerable<(string Key, string Value)> ReadProfile(IEnumerable<string> lines, string name)
    {
        var (isInside, parent) = (false, string.Empty);
        foreach (var line in lines)
        {
            if (line.Trim() is ['[', .. var header])
            {
                var section = header.Split(']')[0].Trim();
                (isInside, parent) = (section == name || section == $"profile {name}", string.Empty);
            }
            else if (isInside && line.Split('=', 2, StringSplitOptions.TrimEntries) is [[not ('#' or ';'), ..] key, var value])
            {
                parent = value.Length == 0 ? key + "." : char.IsWhiteSpace(line[0]) ? parent : string.Empty;
                if (value.Length > 0)
                    yield return (parent + key, value.Split(' ', '\t')[0]);
            }
        }
    }
}
