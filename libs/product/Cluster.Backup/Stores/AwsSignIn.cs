using System.Runtime.CompilerServices;
using Amazon.Runtime;
using Amazon.Runtime.SharedInterfaces;
using Amazon.RuntimeDependencies;
using Amazon.SecurityToken;
using Amazon.SSO;
using Amazon.SSOOIDC;

namespace Cluster.Backup;

/// <summary>
/// The credentials that <see cref="AwsCredentialChain"/> finds. For roles and SSO the SDK would create further clients by reflection, which
/// fails in a native build and would ignore our proxy and authorities, so they are created here. Thread-safe.
/// </summary>
internal sealed class AwsSignIn : AWSCredentials
{
    private readonly AwsSettings _settings;
    private readonly ConditionalWeakTable<AssumeRoleAWSCredentials, AssumedRole> _roles = [];
    private readonly Lock _lock = new();
    private (AwsProfiles Profiles, AWSCredentials Credentials)? _found;

    public AwsSignIn(AwsSettings settings)
    {
        _settings = settings;

        // A web identity and SSO prove themselves with a token, so their requests are not signed.
        var (registry, anonymous) = (GlobalRuntimeDependencyRegistry.Instance, new AnonymousAWSCredentials());
        registry.RegisterSecurityTokenServiceClient(_ => CreateTokenClient(anonymous));
        registry.RegisterSSOClient(context => new AmazonSSOClient(
            anonymous, settings.Configure(new AmazonSSOConfig(), "sso", context.SSOClientContextData.Region.SystemName)));
        registry.RegisterSSOOIDCClient(context => new AmazonSSOOIDCClient(
            anonymous, settings.Configure(new AmazonSSOOIDCConfig(), "sso_oidc", context.SSOOIDCClientContextData.Region.SystemName)));
    }

    public override ImmutableCredentials GetCredentials() => GetCredentialsAsync().GetAwaiter().GetResult();

    public override async Task<ImmutableCredentials> GetCredentialsAsync()
    {
        try
        {
            return await Adapt(Find()).GetCredentialsAsync();
        }
        catch (Exception error) when (error is not OperationCanceledException)
        {
            // A status from the token service, or a missing token file, must not be taken for an answer of the bucket.
            var detail = error.InnerException is { Message: var cause } && !error.Message.Contains(cause) ? $" ({cause})" : string.Empty;
            throw new AmazonClientException($"signing in to AWS has failed: {error.Message}{detail}", error);
        }
    }

    private static AWSCredentials RequireInstanceRole(AwsCredentialChain chain)
    {
        try
        {
            var role = chain.GetInstanceRole();
            _ = role.GetCredentials();
            return role;
        }
        catch (Exception error) when (error is AmazonClientException or AmazonServiceException or HttpRequestException)
        {
            // Most machines are no EC2 instance, so this has no inner error, which could count as a reason to try again.
            throw new AmazonClientException(
                "there are no credentials. Set AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY, or name a profile in AWS_PROFILE. "
                + $"No role of an EC2 instance was found either ({error.Message.TrimEnd('.')})");
        }
    }

    /// <summary>Searches again when a profile has changed, because a tool may renew a key during a long run.</summary>
    private AWSCredentials Find()
    {
        lock (_lock)
        {
            if (_found is not { Profiles.HasChanged: false })
            {
                var profiles = _settings.ReadProfiles();
                var chain = new AwsCredentialChain(_settings, profiles);
                _found = (profiles, chain.Find() ?? RequireInstanceRole(chain));
            }

            return _found.Value.Credentials;
        }
    }

    private AWSCredentials Adapt(AWSCredentials found) =>
        found is AssumeRoleAWSCredentials role ? _roles.GetValue(role, key => new(this, key)) : found;

    private AmazonSecurityTokenServiceClient CreateTokenClient(AWSCredentials credentials)
    {
        var configuration = _settings.Configure(new AmazonSecurityTokenServiceConfig(), "sts", _settings.Region);
        if (configuration.ServiceURL is null)
            configuration.RegionEndpoint ??= Amazon.RegionEndpoint.USEast1;
        return new(credentials, configuration);
    }

    /// <summary>Replaces the SDK's class, which does not give a registered client the credentials of <c>source_profile</c>.</summary>
    private sealed class AssumedRole : RefreshingAWSCredentials
    {
        private readonly AwsSignIn _signIn;
        private readonly AssumeRoleAWSCredentials _role;

        public AssumedRole(AwsSignIn signIn, AssumeRoleAWSCredentials role) =>
            (_signIn, _role, PreemptExpiryTime) = (signIn, role, role.PreemptExpiryTime);

        protected override CredentialsRefreshState GenerateNewCredentials() => GenerateNewCredentialsAsync().GetAwaiter().GetResult();

        protected override async Task<CredentialsRefreshState> GenerateNewCredentialsAsync()
        {
            using var client = _signIn.CreateTokenClient(_signIn.Adapt(_role.SourceCredentials));
            var assumed = await ((ICoreAmazonSTS)client)
                .CredentialsFromAssumeRoleAuthenticationAsync(_role.RoleArn, _role.RoleSessionName, _role.Options);
            return new(assumed, assumed.Expiration);
        }
    }
}
