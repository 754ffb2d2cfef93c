using Cluster.Contracts.V1;
using Cluster.Hosting;

namespace Cluster.Simulation.Tests.Clusters;

/// <summary>The administrator, whose owner is empty, or a user with the role <c>pin</c>.</summary>
internal sealed record Party(string Owner)
{
    public Caller? Caller => Owner.Length > 0 ? new() { User = Owner, Role = Role.Pin } : null;

    public Grpc.Core.Metadata Headers => Caller is { } caller ? [CallerHeader.Create(caller)] : [];

    public override string ToString() => Owner.Length > 0 ? Owner : Wish.Administrator;
}

/// <summary>The least that a wish is promised: a number of copies, until a time of the run.</summary>
internal readonly record struct Terms(int Copies, TimeSpan Until)
{
    /// <summary>The terms of a version that no client has heard of, and of those made from it.</summary>
    public static Terms None => new(1, TimeSpan.Zero);

    public static Terms Min(Terms one, Terms other) =>
        new(Math.Min(one.Copies, other.Copies), one.Until < other.Until ? one.Until : other.Until);

    public override string ToString() => $"{Copies} copies" + (Until == TimeSpan.MaxValue ? "" : $" until {Until.TotalSeconds:0}");
}

/// <summary>One acknowledged wish to keep a content under a label, or as a version of a folder.</summary>
internal sealed class NamedWish(Party party, Content content, Terms terms)
{
    public Party Party => party;

    public Content Content => content;

    public Terms Terms { get; set; } = terms;

    /// <summary>The folder; null for a labelled pin.</summary>
    public string? Folder { get; init; }

    /// <summary>The ID of the version; null for a labelled pin.</summary>
    public string? Version { get; init; }

    /// <summary>The label or the folder that must read the content; null once the party has given that name to something else.</summary>
    public string? Name { get; set; }

    /// <summary>Whether it was a head that has lost a merge, or that a rollback has abandoned. No limit ends such a version.</summary>
    public bool IsKept { get; set; }

    public bool HasEnded { get; set; }

    /// <summary>The time since which the disks have had too few copies; null while they have enough.</summary>
    public TimeSpan? LacksCopiesSince { get; set; }

    public override string ToString() => $"{content} with {Terms} as {(Folder is null ? Name ?? "a pin" : $"{Folder}@{Version}")}";
}
