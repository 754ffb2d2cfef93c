using Cluster.CommandLine;
using Cluster.Ctl.Commands;
using Cluster.Ctl.Ignoring;
using Cluster.Ctl.Mirroring;
using Cluster.Model;

namespace Cluster.Ctl.Pushing;

/// <summary>The arguments and options of <c>folder push</c>.</summary>
/// <param name="Directory">The full path of the local directory. It ends in a separator, so that a link to one is followed.</param>
/// <param name="Filter">The rules that leave entries out.</param>
/// <param name="Pin">The options that the version gets instead of those that it would inherit.</param>
internal sealed record PushOptions(string Directory, UploadFilter Filter, PinOptions Pin)
{
    public required string Owner { get; init; }

    public required string Message { get; init; }

    /// <summary>The version of the CIDs; null to take that of the folder, or 0 for a new one.</summary>
    public int? CidVersion { get; init; }

    public bool IsDryRun { get; init; }

    public bool ReadsAll { get; init; }

    public bool IsForced { get; init; }

    public bool IsQuiet { get; init; }

    public bool HasPinOptions => Pin.Replication != default || Pin.HasExpiry || Pin.Metadata is not null;

    /// <exception cref="CommandException">An argument or an option is invalid.</exception>
    public static async Task<PushOptions> ReadAsync(Invocation invocation, CtlContext context, CancellationToken cancellationToken)
    {
        if (invocation.Arguments is not [{ Length: > 0 } given, _])
            throw new CommandException("parsing arguments", "give a directory, and then the name of its folder, such as ./photos photos");
        if (invocation.Integer("cid-version") is not (0 or 1))
            throw new CommandException("parsing cid-version", "give 0 or 1");

        // The peer would reject the message only after the upload.
        if (invocation.Text("message") is var message && (message.Length > 1000 || message.Any(char.IsControl)))
            throw new CommandException("parsing message", "give one line of at most 1,000 characters");
        var filter = UploadFilter.FromRules(invocation);
        var full = DirectoryArgument.GetFullPath(given);
        var pin = new PinOptions
        {
            ExpireAt = PinOptionArguments.ParseExpiry(invocation, context),
            Metadata = PinOptionArguments.ParseMetadata(invocation),
            Replication = await PinOptionArguments.CompleteFactorsAsync(
                new(invocation.Integer("replication-min"), invocation.Integer("replication-max")), context, cancellationToken),
        };
        return new(Path.EndsInDirectorySeparator(full) ? full : full + Path.DirectorySeparatorChar, filter, pin)
        {
            Owner = invocation.Text("owner"),
            Message = message,
            CidVersion = invocation.IsGiven("cid-version") ? invocation.Integer("cid-version") : null,
            IsDryRun = invocation.Boolean("dry-run"),
            ReadsAll = invocation.Boolean("checksum"),
            IsForced = invocation.Boolean("force"),
            IsQuiet = invocation.Boolean("quieter"),
        };
    }
}
