using Cluster.CommandLine;
using Cluster.Contracts;
using Cluster.Contracts.Api.V1;
using Cluster.Ctl.Output;
using Google.Protobuf.WellKnownTypes;

namespace Cluster.Ctl.Pushing;

/// <summary>The outcome of a push or of its dry run.</summary>
internal sealed class PushResult(PushTarget target, bool isDryRun)
{
    public long New { get; private set; }

    public long Changed { get; private set; }

    public long Removed { get; private set; }

    public long SentBytes { get; set; }

    /// <summary>Whether the local tree differs from the stored one, if only in the date of a directory.</summary>
    public bool Differs { get; set; }

    /// <summary>The peer's response; null if nothing had to be sent.</summary>
    public ChangeFolderResponse? Response { get; set; }

    public List<PathProblem> Problems { get; } = [];

    public List<string> Warnings { get; } = [.. target.Warnings];

    /// <summary>The changes of a dry run, if they are printed as JSON.</summary>
    public List<TreeChange> Changes { get; } = [];

    private string Cid => Response?.Cid ?? (target.Root.IsDefined ? $"{target.Root}" : "");

    private FolderVersion? Version => Response is null ? target.Head : Response.Version;

    public static string Format(TreeChange change) => Folders.FolderOutput.Format(
        new FolderDifference { Path = change.Path, Kind = change.Kind, Type = change.IsDirectory ? EntryType.Directory : EntryType.File });

    public void Count(TreeChange change)
    {
        if (change.IsDirectory)
            return;
        New += change.Kind == DifferenceKind.Added ? 1 : 0;
        Changed += change.Kind == DifferenceKind.Changed ? 1 : 0;
        Removed += change.Kind == DifferenceKind.Removed ? 1 : 0;
    }

    public string ToText()
    {
        var name = TerminalText.Escape(target.Folder);
        var version = Version is { } known ? $"version {known.Number} of {name}" : name;
        var counts = $"{New} new, {Changed} changed, {Removed} removed";
        var head = !Differs ? $"Nothing has changed since {version}: {Cid}"
            : isDryRun ? $"A push would {(target.Root.IsDefined ? "change" : "create")} {name}."
            : $"Made {version}: {Cid}";
        return $"{head}\n{counts}{(isDryRun ? "" : $"; sent {SizeText.Format(SentBytes)}")}.\n";
    }

    public Struct ToJson()
    {
        var json = new Struct
        {
            Fields =
            {
                ["cid"] = Value.ForString(Cid),
                ["differs"] = Value.ForBool(Differs),
                ["new"] = Value.ForNumber(New),
                ["changed"] = Value.ForNumber(Changed),
                ["removed"] = Value.ForNumber(Removed),
                ["sent_bytes"] = Value.ForNumber(SentBytes),
                ["problems"] = Value.ForList([.. Problems.Select(ToValue)]),
                ["warnings"] = Value.ForList([.. Warnings.Select(Value.ForString)]),
            },
        };
        if (Version is { } version)
            json.Fields["version"] = Value.ForNumber(version.Number);
        if (isDryRun)
            json.Fields["changes"] = Value.ForList([.. Changes.Select(ToValue)]);
        return json;
    }

    /// <summary>Returns the last words about the problems.</summary>
    public string DescribeProblems() =>
        $"{HumanReadable.Count(Problems.Count, "path")} {(isDryRun ? "would" : "could")} not be stored, so the version "
        + $"{(isDryRun ? "would be" : "is")} incomplete. --ignore leaves a path out for good.";

    private static Value ToValue(PathProblem problem) => Value.ForStruct(new()
    {
        Fields =
        {
            ["path"] = Value.ForString(problem.Path),
            ["reason"] = Value.ForString(problem.Reason),
            ["keeps_earlier"] = Value.ForBool(problem.KeepsEarlier),
        },
    });

    private static Value ToValue(TreeChange change) => Value.ForStruct(new()
    {
        Fields =
        {
            ["path"] = Value.ForString(change.Path),
            ["kind"] = Value.ForString(change.Kind.ToString().ToLowerInvariant()),
            ["directory"] = Value.ForBool(change.IsDirectory),
        },
    });
}
