namespace KuboRpc;

/// <summary>Errors that Kubo returns for running requests while it shuts down. This client never reads the response of a request that it cancelled itself.</summary>
internal static class ShutdownErrors
{
    private static readonly string[] Texts =
    [
        "context canceled",
        "pinner closed",
        "promise channel was closed",
        "datastore closed",
        "pebble: closed",
        "leveldb: closed",
        "(likely shutdown)",
        "daemon is shutting down",
    ];

    internal static bool Contains(string message) => Array.Exists(Texts, text => message.Contains(text, StringComparison.Ordinal));
}
