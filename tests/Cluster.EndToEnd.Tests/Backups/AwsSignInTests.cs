using System.Collections.Concurrent;
using System.Net;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Server.Kestrel.Https;
using static Cluster.Testing.CompanyCertificates;

namespace Cluster.EndToEnd.Tests.Backups;

/// <summary>
/// Runs the published command line, because the AWS SDK finds its token services by reflection, which only a native build lacks. One mock
/// on loopback is every endpoint. It has a private authority, and each key that it issues tells how the caller had signed in.
/// </summary>
public sealed class AwsSignInTests : IAsyncLifetime
{
    private const string Role = "arn:aws:iam::123456789012:role/backup";
    private const string PlainKey = "AWS_ACCESS_KEY_ID=plain AWS_SECRET_ACCESS_KEY=made-up";

    /// <summary>The SDK names the cached token after the SHA-1 of the session's name, which is <c>company</c>.</summary>
    private const string TokenFile = ".aws/sso/cache/71b21161ffa1e6516bcc072aaf5ef38cbe85b511.json";

    private readonly string _home = Directory.CreateTempSubdirectory("aws-").FullName;
    private readonly ConcurrentQueue<string> _bucketKeys = new();
    private readonly ConcurrentQueue<string> _issuedKeys = new();
    private WebApplication _server = null!;

    private string Url => _server.Urls.Single();

    public async ValueTask InitializeAsync()
    {
        var issuing = Issue("issuing", Issue("root"));
        var tls = new HttpsConnectionAdapterOptions { ServerCertificate = Issue("aws", issuing, ForServers) };
        var builder = WebApplication.CreateEmptyBuilder(new());
        builder.WebHost.UseKestrel(kestrel => kestrel.Listen(IPAddress.Loopback, 0, listen => listen.UseHttps(tls)));
        _server = builder.Build();
        _server.Run(async context => await context.Response.WriteAsync(await AnswerAsync(context.Request)));
        await _server.StartAsync();

        Write("our authority.pem", issuing.ExportCertificatePem());
        Write("system.pem", issuing.ExportCertificatePem());
        Write("other.pem", Issue("other").ExportCertificatePem());
        Write("token", "pod-token");
        Write("bad-token", "refused");
        Write(".aws/credentials", "[base]\naws_access_key_id = plain\naws_secret_access_key = made-up\n");
        Write(".aws/config", $"""
            [profile nightly]
            role_arn = {Role}
            source_profile = base
            ca_bundle = ~/our authority.pem
            [profile chained]
            role_arn = {Role}
            source_profile = nightly
            [profile person]
            sso_session = company
            sso_account_id = 123456789012
            sso_role_name = backup
            [sso-session company]
            sso_region = eu-west-1
            sso_start_url = {Url}/start
            """);
        Write(TokenFile, $$"""
            {"startUrl": "{{Url}}/start", "region": "eu-west-1", "accessToken": "expired", "expiresAt": "2020-01-01T00:00:00Z",
             "clientId": "a", "clientSecret": "b", "refreshToken": "c", "registrationExpiresAt": "2099-01-01T00:00:00Z"}
            """);
    }

    public async ValueTask DisposeAsync()
    {
        await _server.DisposeAsync();
        Directory.Delete(_home, recursive: true);
    }

    [Theory]
    [InlineData("AWS_PROFILE=nightly SSL_CERT_FILE=other.pem", "role-of-plain")]
    [InlineData("AWS_PROFILE=chained", "role-of-role-of-plain")]
    [InlineData($"AWS_ROLE_ARN={Role} AWS_WEB_IDENTITY_TOKEN_FILE=~/token", "role-of-pod-token")]
    [InlineData("AWS_PROFILE=person", "sso-of-refreshed")]
    public async Task The_bucket_gets_the_key_of_the_role(string variables, string key)
    {
        var output = await ListAsync(variables);

        Assert.True(output.Contains("has no finished backup"), output);
        Assert.Equal([key], _bucketKeys.Distinct());
        Assert.Distinct(_issuedKeys);
    }

    [Theory]
    [InlineData($"AWS_ROLE_ARN={Role} AWS_WEB_IDENTITY_TOKEN_FILE=~/bad-token", "signing in to AWS has failed.*not your role")]
    [InlineData("AWS_REGION=us-east-1", "there are no credentials. Set AWS_ACCESS_KEY_ID")]
    [InlineData($"{PlainKey} AWS_CA_BUNDLE=other.pem", "certificate.*its authority is not trusted.*ca_bundle")]
    [InlineData($"{PlainKey} AWS_CA_BUNDLE=token", "AWS_CA_BUNDLE.*has no certificate")]
    public async Task A_refusal_names_its_cause_at_once(string variables, string pattern)
    {
        Assert.Matches($"^error: .*{pattern}", await ListAsync(variables));
        Assert.Empty(_bucketKeys);
    }

    private async Task<string> ListAsync(string variables)
    {
        string[] arguments =
        [
            "-i", $"HOME={_home}", $"DOTNET_ROOT={Environment.GetEnvironmentVariable("DOTNET_ROOT")}", "AWS_EC2_METADATA_DISABLED=true",
            "SSL_CERT_FILE=system.pem", "SSL_CERT_DIR=/nonexistent", "AWS_MAX_ATTEMPTS=1",
            .. new[] { "", "_S3", "_STS", "_SSO", "_SSO_OIDC" }.Select(service => $"AWS_ENDPOINT_URL{service}={Url}"),
            .. variables.Split(' ').Select(word => word.Replace("~", _home)),
            PublishedPrograms.Ctl, "backup", "ls", "s3://backups",
        ];
        return (await PublishedPrograms.RunAsync("env", arguments, _home)).Output;
    }

    private async Task<string> AnswerAsync(HttpRequest request)
    {
        var signer = request.Headers.Authorization.ToString().Split('=', '/').ElementAtOrDefault(1) ?? "nobody";
        var expiry = DateTimeOffset.UtcNow.AddHours(1);
        if (request.Path == "/token")
            return """{"accessToken": "refreshed", "expiresIn": 3600, "tokenType": "Bearer"}""";
        if (request.Path == "/federation/credentials")
        {
            return $$"""
                {"roleCredentials": {"accessKeyId": "sso-of-{{request.Headers["x-amz-sso_bearer_token"]}}", "secretAccessKey": "made-up",
                 "sessionToken": "made-up", "expiration": {{expiry.ToUnixTimeMilliseconds()}} } }
                """;
        }

        if (!request.HasFormContentType)
        {
            _bucketKeys.Enqueue(signer);
            return "<ListBucketResult><IsTruncated>false</IsTruncated></ListBucketResult>";
        }

        var form = await request.ReadFormAsync();
        var action = form["Action"];
        var caller = (string?)form["WebIdentityToken"] ?? signer;
        if (caller == "refused")
        {
            request.HttpContext.Response.StatusCode = StatusCodes.Status403Forbidden;
            return "<ErrorResponse><Error><Code>AccessDenied</Code><Message>not your role</Message></Error></ErrorResponse>";
        }

        _issuedKeys.Enqueue($"role-of-{caller}");
        return $"""
            <{action}Response><{action}Result><Credentials><AccessKeyId>role-of-{caller}</AccessKeyId>
            <SecretAccessKey>made-up</SecretAccessKey><SessionToken>made-up</SessionToken><Expiration>{expiry:s}Z</Expiration>
            </Credentials></{action}Result></{action}Response>
            """;
    }

    private void Write(string name, string text)
    {
        var path = Path.Combine(_home, name);
        Directory.CreateDirectory(Path.GetDirectoryName(path)!);
        File.WriteAllText(path, text);
    }
}
