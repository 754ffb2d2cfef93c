namespace Cluster.Contracts.Api.V1;

/// <summary>A response that a Raft peer without a leader gives from its own pinset.</summary>
public interface ILaggingRead
{
    /// <summary>Whether the response may lack recent changes. The field is absent otherwise.</summary>
    bool MayLag { get; set; }
}

/// <summary>Sets the field of an <see cref="ILaggingRead"/>.</summary>
public static class LaggingReads
{
    /// <summary>Marks a response if it may lag, and returns it.</summary>
    public static T WithLag<T>(this T response, bool mayLag)
        where T : ILaggingRead
    {
        if (mayLag)
            response.MayLag = true;
        return response;
    }
}

public sealed partial class FolderDifference : ILaggingRead;

public sealed partial class ListDenialsResponse : ILaggingRead;

public sealed partial class ListFolderVersionsResponse : ILaggingRead;

public sealed partial class ListFoldersResponse : ILaggingRead;

public sealed partial class ListPinsResponse : ILaggingRead;

public sealed partial class ListRemovedPinsResponse : ILaggingRead;

public sealed partial class ListSiteVersionsResponse : ILaggingRead;

public sealed partial class ListSitesResponse : ILaggingRead;

public sealed partial class PathVersion : ILaggingRead;

public sealed partial class RemovedPin : ILaggingRead;

public sealed partial class ResolvedName : ILaggingRead;

public sealed partial class SearchFilesResponse : ILaggingRead;

public sealed partial class Site : ILaggingRead;

public sealed partial class SiteVersion : ILaggingRead;
