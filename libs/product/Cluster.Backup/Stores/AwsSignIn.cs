using System.Runtime.CompilerServices;
using Amazon.Runtime;
using Amazon.Runtime.Credentials;
using Amazon.Runtime.SharedInterfaces;
using Amazon.RuntimeDependencies;
using Amazon.SecurityToken;
using Amazon.SSO;
using Amazon.SSOOIDC;

namespace Cluster.Backup;

/// <summary>
/// The credentials that the AWS SDK finds. For roles and SSO it would create further clients by reflection, which fails in a native build
/// and would ignore our proxy and authorities, so they are created here.
/// </summary>
internal sealed class AwsSignIn : AWSCredentials
{
    private readonly AwsSettings _settings;
    private readonly ConditionalWeakTable<AssumeRoleAWSCredentials, AssumedRole> _roles = [];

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
            // The SDK caches the result, and searches again when a profile has changed during a long run.
            return await Adapt(await DefaultAWSCredentialsIdentityResolver.GetCredentialsAsync()).GetCredentialsAsync();
        }
        catch (Exception error) when (error is not OperationCanceledException)
        {
            // A status from the token service, or a missing token file, must not be taken for an answer of the bucket.
            var detail = error.InnerException is { Message: var cause } && !error.Message.Contains(cause) ? $" ({cause})" : string.Empty;
            throw new AmazonClientException($"signing in to AWS has failed: {error.Message}{detail}", error);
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
