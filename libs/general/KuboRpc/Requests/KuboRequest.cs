namespace KuboRpc;

/// <summary>An entry of Kubo's log of requests.</summary>
/// <param name="Id">Kubo numbers its requests without gaps, from zero at each start.</param>
/// <param name="StartTime">The time in Kubo's own format, which tells apart the requests of two runs that have the same number.</param>
/// <param name="Command">The path of the command, such as <c>pin/add</c>.</param>
public sealed record KuboRequest(long Id, string StartTime, string Command)
{
    /// <summary>Whether the request is still running.</summary>
    public bool IsActive { get; init; }

    /// <summary>Whether it has the <see cref="KuboOptions.Signature"/> of the client that has read the log.</summary>
    public bool IsOwn { get; init; }

    /// <summary>The arguments in its URL.</summary>
    public IReadOnlyList<string> Arguments { get; init; } = [];
}
