using System.Globalization;
using Amazon.Runtime;
using Amazon.Runtime.CredentialManagement;

namespace Cluster.Backup;

/// <summary>
/// Chooses the credentials in the order of the AWS command line. The SDK's own search passes over a profile that it cannot use, and would
/// then sign in as the machine, which may have other rights or belong to another account. Here such a profile is an error.
/// </summary>
internal sealed class AwsCredentialChain(AwsSettings settings, AwsProfiles profiles)
{
    private const string KeyId = "aws_access_key_id";
    private const string SessionName = "ipfs-cluster-backup";

    /// <summary>Returns the credentials that variables or a profile name; null if only the role of an EC2 instance is left.</summary>
    /// <exception cref="AmazonClientException">They name some that cannot be used.</exception>
    public AWSCredentials? Find()
    {
        if (settings.ProfileName is { } named && !profiles.Contains(named))
            throw new AmazonClientException($"AWS_PROFILE names \"{named}\", but there is no such profile in {profiles.Locations}");
        var name = settings.ProfileName ?? AwsProfiles.Default;
        return FindInVariables() ?? FindRole(name, []) ?? FindWebIdentity(name, usesVariables: true) ?? FindOwn(name) ?? FindInContainer();
    }

    /// <summary>Returns the role of this EC2 instance. The SDK gives out its class for that only as the source of another role.</summary>
    /// <exception cref="AmazonClientException">The metadata service must not be asked.</exception>
    public AWSCredentials GetInstanceRole()
    {
        if ("true".Equals(settings.Read("AWS_EC2_METADATA_DISABLED"), StringComparison.OrdinalIgnoreCase))
            throw new AmazonClientException("AWS_EC2_METADATA_DISABLED is set");
        var options = new CredentialProfileOptions { RoleArn = "unused", CredentialSource = "Ec2InstanceMetadata" };
        return ((AssumeRoleAWSCredentials)AWSCredentialsFactory.GetAWSCredentials(options, null)).SourceCredentials;
    }

    private static AWSCredentials CreateKey(string id, string secret, string? token)
    {
        // The ID and the token travel in headers. The secret does not, so it may be anything that the server accepts.
        RequireAscii(id, "the ID of the access key");
        RequireAscii(token, "the session token");
        return token is null ? new BasicAWSCredentials(id, secret) : new SessionAWSCredentials(id, secret, token);
    }

    private static void RequireAscii(string? value, string name)
    {
        if (value.AsSpan().IndexOfAnyExceptInRange(' ', '~') is >= 0 and var index)
            throw new AmazonClientException($"character {index + 1} of {name} is not printable ASCII. Copy it again from its source");
    }

    private static AmazonClientException Reject(string name, string fault) => new($"the profile \"{name}\" {fault}");

    private AWSCredentials? FindInVariables() => settings.Read("AWS_ACCESS_KEY_ID") is not { } id ? null : CreateKey(
        id,
        settings.Read("AWS_SECRET_ACCESS_KEY") ?? settings.Read("AWS_SECRET_KEY")
            ?? throw new AmazonClientException("AWS_ACCESS_KEY_ID is set, but AWS_SECRET_ACCESS_KEY is not"),
        settings.Read("AWS_SESSION_TOKEN"));

    private GenericContainerCredentials? FindInContainer() =>
        (settings.Read("AWS_CONTAINER_CREDENTIALS_RELATIVE_URI") ?? settings.Read("AWS_CONTAINER_CREDENTIALS_FULL_URI")) is null
            ? null
            : new();

    private AssumeRoleAWSCredentials? FindRole(string name, HashSet<string> visited)
    {
        if (profiles.Find(name, "role_arn") is not { } role || profiles.Find(name, "web_identity_token_file") is not null)
            return null;
        if (!visited.Add(name))
            throw Reject(name, "has a source_profile that leads back to it. Let the last profile of the chain have a key");
        if (profiles.Find(name, "mfa_serial") is not null)
            throw Reject(name, "needs an MFA code, which cannot be asked for. Use \"aws configure export-credentials --format env\"");
        var options = new AssumeRoleAWSCredentialsOptions { ExternalId = profiles.Find(name, "external_id") };
        if (profiles.Find(name, "duration_seconds") is { } duration)
        {
            options.DurationSeconds = int.TryParse(duration, CultureInfo.InvariantCulture, out var seconds)
                ? seconds
                : throw Reject(name, "has a duration_seconds that is not a number");
        }

        return new(GetSource(name, visited), role, profiles.Find(name, "role_session_name") ?? SessionName, options);
    }

    private AWSCredentials GetSource(string name, HashSet<string> visited) =>
        (profiles.Find(name, "source_profile"), profiles.Find(name, "credential_source")?.ToLowerInvariant()) switch
        {
            ({ } source, null) when !profiles.Contains(source) =>
                throw Reject(name, $"has the source_profile \"{source}\", but there is no such profile in {profiles.Locations}"),

            // The key of a source wins over its role, so a profile may be its own source.
            ({ } source, null) => (profiles.Find(source, KeyId) is null ? FindRole(source, visited) : null)
                ?? FindWebIdentity(source, usesVariables: false) ?? FindOwn(source)
                ?? throw Reject(name, $"has the source_profile \"{source}\", which has no credentials"),
            (null, "environment") => FindInVariables() ?? throw Reject(name, "needs AWS_ACCESS_KEY_ID, which is not set"),
            (null, "ecscontainer") => FindInContainer() ?? throw Reject(name, "needs the credentials of a container, and there are none"),
            (null, "ec2instancemetadata") => GetInstanceRole(),
            _ => throw Reject(
                name, "needs either a source_profile, or Environment, EcsContainer or Ec2InstanceMetadata as credential_source"),
        };

    private AssumeRoleWithWebIdentityCredentials? FindWebIdentity(string name, bool usesVariables)
    {
        if (Read("AWS_WEB_IDENTITY_TOKEN_FILE", "web_identity_token_file") is not { } file)
            return null;
        var role = Read("AWS_ROLE_ARN", "role_arn")
            ?? throw new AmazonClientException("a web identity needs its role in AWS_ROLE_ARN or in the profile's role_arn");
        return new(Path.GetFullPath(settings.ExpandHome(file)), role, Read("AWS_ROLE_SESSION_NAME", "role_session_name") ?? SessionName);

        string? Read(string variable, string key) => (usesVariables ? settings.Read(variable) : null) ?? profiles.Find(name, key);
    }

    /// <summary>Returns the credentials that a profile has without a role.</summary>
    private AWSCredentials? FindOwn(string name)
    {
        if ((profiles.Find(name, "sso_account_id") ?? profiles.Find(name, "sso_role_name")) is not null)
            return CreateSso(name);
        if (profiles.FindInCredentials(name, KeyId) is null && profiles.Find(name, "credential_process") is { } command)
            return new ProcessAWSCredentials(command);
        if (profiles.Find(name, KeyId) is { } id)
            return CreateKey(id, Require(name, name, "aws_secret_access_key"), profiles.Find(name, "aws_session_token"));

        // These keys show that the profile was meant to have credentials.
        string[] leftOver =
            ["aws_secret_access_key", "source_profile", "credential_source", "sso_session", "sso_start_url", "login_session"];
        return Array.Find(leftOver, key => profiles.Find(name, key) is not null) is { } found
            ? throw Reject(name, $"has {found}, but no {KeyId}, role_arn or sso_role_name to sign in with")
            : null;
    }

    private AWSCredentials CreateSso(string name)
    {
        var session = profiles.Find(name, "sso_session");
        var section = session is null ? name : $"sso-session {session}";
        var options = new CredentialProfileOptions
        {
            SsoSession = session,
            SsoAccountId = Require(name, name, "sso_account_id"),
            SsoRoleName = Require(name, name, "sso_role_name"),
            SsoRegion = Require(name, section, "sso_region"),
            SsoStartUrl = Require(name, section, "sso_start_url"),
        };
        return AWSCredentialsFactory.GetAWSCredentials(options, null);
    }

    private string Require(string name, string section, string key) =>
        profiles.Find(section, key) ?? throw Reject(name, section == name ? $"lacks {key}" : $"needs {key} in the section [{section}]");
}
