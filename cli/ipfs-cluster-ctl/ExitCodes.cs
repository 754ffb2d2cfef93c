namespace Cluster.Ctl;

/// <summary>Exit codes of the program.</summary>
internal static class ExitCodes
{
    public const int Success = 0;

    /// <summary>Invalid arguments, no response, local errors.</summary>
    public const int Failure = 1;

    /// <summary>The peer responded with an error.</summary>
    public const int PeerError = 2;

    /// <summary>A backup command has finished, but has not saved, verified or restored every pin.</summary>
    public const int Incomplete = 3;

    /// <summary>A check has found no fault, but some pins are still waiting for their first copy.</summary>
    public const int NotYet = 4;

    public const int WaitTimeout = 62;
}
