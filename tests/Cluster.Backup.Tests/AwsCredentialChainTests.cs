using Amazon.Runtime;

namespace Cluster.Backup.Tests;

/// <summary>Only chooses credentials from files and variables of its own. None is ever used, so nothing is contacted.</summary>
public sealed class AwsCredentialChainTests : IDisposable
{
    private readonly string _folder = Directory.CreateTempSubdirectory("aws-").FullName;

    public AwsCredentialChainTests()
    {
        Directory.CreateDirectory($"{_folder}/.aws");
        File.WriteAllText($"{_folder}/mounted", string.Concat(new[] { "base", "own" }.Select(FormatKey)));
        File.WriteAllText($"{_folder}/.aws/config", """
            [profile nightly]
            role_arn = first
            source_profile = base
            [profile "chained"]
            role_arn = second
            source_profile = nightly
            [profile own]
            role_arn = third
            source_profile = own
            [profile mistyped]
            role_arn = first
            source_profile = bsae
            [profile circle]
            role_arn = first
            source_profile = circle
            [profile half]
            aws_access_key_id = half
            [profile roleless]
            role_anr = first
            source_profile = base
            [profile sourceless]
            role_arn = first
            [profile guarded]
            role_arn = first
            source_profile = base
            mfa_serial = device
            [profile colons]
            role_arn: arn:aws:iam::1:role/a=b
            source_profile:padded
            [profile padded]
            aws_access_key_id = with:colon
            aws_secret_access_key : made-up==
            [profile regional]
            region = eu-west-1
            """);
    }

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    [Theory]
    [InlineData("AWS_PROFILE=nightly", "first from base")]
    [InlineData("AWS_DEFAULT_PROFILE=chained", "second from first from base")]
    [InlineData("AWS_PROFILE=own", "third from own")]
    [InlineData("AWS_PROFILE=nightly AWS_ACCESS_KEY_ID=given AWS_SECRET_ACCESS_KEY=made-up", "given")]
    [InlineData("AWS_PROFILE=colons", "arn:aws:iam::1:role/a=b from with:colon")]
    [InlineData("AWS_PROFILE=regional", "the machine")]
    public void The_identity_is_that_of_the_AWS_command_line(string variables, string expected) =>
        Assert.Equal(expected, Describe(Find(CreateSettings(variables))));

    [Theory]
    [InlineData("AWS_PROFILE=absent", "no such profile")]
    [InlineData("AWS_PROFILE=mistyped", "source_profile \"bsae\", but there is no such profile")]
    [InlineData("AWS_PROFILE=circle", "leads back")]
    [InlineData("AWS_PROFILE=half", "lacks aws_secret_access_key")]
    [InlineData("AWS_PROFILE=roleless", "has source_profile, but no")]
    [InlineData("AWS_PROFILE=sourceless", "needs either a source_profile")]
    [InlineData("AWS_PROFILE=guarded", "MFA")]
    [InlineData("AWS_ACCESS_KEY_ID=schlüssel AWS_SECRET_ACCESS_KEY=made-up", "character 5 of the ID")]
    [InlineData("AWS_ACCESS_KEY_ID=given AWS_SECRET_ACCESS_KEY=made-up AWS_SESSION_TOKEN=“a”", "character 1 of the session token")]
    [InlineData("AWS_ACCESS_KEY_ID=given", "AWS_SECRET_ACCESS_KEY is not")]
    public void Credentials_that_cannot_be_used_never_give_way_to_the_machine(string variables, string reason) =>
        Assert.Contains(reason, Assert.Throws<AmazonClientException>(() => Find(CreateSettings(variables))).Message);

    [Fact]
    public async Task A_key_that_is_renewed_during_a_run_is_used()
    {
        var signIn = new AwsSignIn(CreateSettings("AWS_PROFILE=base"));
        Assert.Equal("base", (await signIn.GetCredentialsAsync()).AccessKey);

        await File.WriteAllTextAsync($"{_folder}/mounted", FormatKey("base").Replace("= base", "= renewed"));
        File.SetLastWriteTimeUtc($"{_folder}/mounted", DateTime.UtcNow.AddMinutes(1));

        Assert.Equal("renewed", (await signIn.GetCredentialsAsync()).AccessKey);
    }

    private static string FormatKey(string name) => $"[{name}]\nAWS_ACCESS_KEY_ID = {name}\naws_secret_access_key = made-up\n";

    private static AWSCredentials? Find(AwsSettings settings) => new AwsCredentialChain(settings, settings.ReadProfiles()).Find();

    private static string Describe(AWSCredentials? credentials) => credentials switch
    {
        null => "the machine",
        AssumeRoleAWSCredentials role => $"{role.RoleArn} from {Describe(role.SourceCredentials)}",
        _ => Assert.IsType<BasicAWSCredentials>(credentials).GetCredentials().AccessKey,
    };

    private AwsSettings CreateSettings(string assignments)
    {
        var variables = assignments.Split(' ').Select(word => word.Split('=')).ToDictionary(pair => pair[0], pair => pair[1]);
        variables["HOME"] = _folder;
        variables["AWS_SHARED_CREDENTIALS_FILE"] = "~/mounted";
        variables["AWS_EC2_METADATA_DISABLED"] = "true";
        return new(name => variables.GetValueOrDefault(name));
    }
}
