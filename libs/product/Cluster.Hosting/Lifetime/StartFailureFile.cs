namespace Cluster.Hosting.Lifetime;

/// <summary>
/// Tells the supervisor why a service cannot start. The services write to its standard error directly, so it does not see what they
/// print, and the other services log their shutdown after the cause.
/// </summary>
public static class StartFailureFile
{
    /// <summary>Leaves the reason for the supervisor, if there is one. The first stays, because later ones may follow from it.</summary>
    public static void Write(ServiceOptions? options, string reason)
    {
        if (options is not { Supervised: true })
            return;
        try
        {
            using var file = new StreamWriter(new FileStream(GetPath(new(options.Folder, options.Variable)), FileMode.CreateNew));
            file.Write(reason);
        }
        catch (Exception error) when (error is IOException or UnauthorizedAccessException)
        {
            // Another service was first, or the disk is the cause. The reason is in the log either way.
        }
    }

    /// <summary>Returns the reason and removes it; null if no service has left one.</summary>
    public static string? Take(ServiceEndpoints endpoints)
    {
        var path = GetPath(endpoints);
        if (!File.Exists(path))
            return null;
        var reason = File.ReadAllText(path);
        File.Delete(path);
        return reason.Length > 0 ? reason : null;
    }

    private static string GetPath(ServiceEndpoints endpoints) => Path.Combine(endpoints.SocketFolder, "start-failure");
}
