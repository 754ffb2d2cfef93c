using Cluster.CommandLine;
using Cluster.Ctl.Mirroring;
using Cluster.Model;
using Ipld;

namespace Cluster.Ctl.Commands;

/// <summary>Kubo's <c>--preserve-mode</c> and <c>--preserve-mtime</c>, for <c>add</c> and <c>folder put</c>.</summary>
internal readonly record struct PreserveOptions(bool Mode, bool Mtime)
{
    public static IReadOnlyList<Option> Options { get; } =
    [
        Option.Boolean("Store the modes of files and directories; turns --raw-leaves off", "preserve-mode"),
        Option.Boolean("Store the modification times; turns --raw-leaves off", "preserve-mtime"),
    ];

    public bool IsAny => Mode || Mtime;

    /// <exception cref="CommandException">One of the excluded switches is given too.</exception>
    public static PreserveOptions FromOptions(Invocation invocation, params string[] excluded)
    {
        var options = new PreserveOptions(invocation.Boolean("preserve-mode"), invocation.Boolean("preserve-mtime"));
        return options.IsAny && Array.Find(excluded, invocation.Boolean) is { } other
            ? throw new CommandException(string.Empty, $"a raw leaf cannot have a mode or a time, so leave --{other} out.")
            : options;
    }

    /// <summary>Puts the options into the parameters of an add.</summary>
    /// <exception cref="CommandException">The add has another format than files.</exception>
    public GoQuery Apply(GoQuery parameters) => !IsAny ? parameters
        : parameters.Get("format") is "" or "unixfs" ? parameters.Set("format", PartAttributes.Format).Set("raw-leaves", "false")
        : throw new CommandException(string.Empty, "--preserve-mode and --preserve-mtime work only with --format unixfs.");

    /// <summary>Returns the attributes to store for a path. As in Kubo, a file without any permission gets no mode.</summary>
    /// <exception cref="CommandException">The path cannot be examined.</exception>
    public EntryAttributes Read(string path)
    {
        if (!IsAny)
            return default;
        var (stamp, error) = FileStamp.Read(path);
        if (error is not null)
            throw new CommandException(string.Empty, $"{path}: {error.Text}. Check the path.");
        var hasMode = Mode && (stamp.Kind == FileKind.Folder || (stamp.Kind == FileKind.Regular && stamp.Mode != 0));
        return new(hasMode ? stamp.Mode : null, Mtime ? stamp.Attributes.Mtime : null);
    }
}
