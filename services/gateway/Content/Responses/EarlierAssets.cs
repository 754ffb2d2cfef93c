using Cluster.Contracts;
using Cluster.Contracts.V1;
using Cluster.Gateway.Content.Holders;
using Cluster.Gateway.Content.Reading;
using Cluster.Web.Routing;

namespace Cluster.Gateway.Content.Responses;

/// <summary>
/// Looks for an asset that the live version of a site lacks in the versions that it has recently replaced. A tab that was opened before a
/// publication still loads the scripts of its own version. Thread-safe.
/// </summary>
internal sealed class EarlierAssets(HolderFinder holders, RouteResolver routes, Takedowns takedowns)
{
    /// <summary>Returns whether a request is for an asset, and the live version answers it with a 404 or with a page.</summary>
    public static bool IsMissing(Download download, Route live) =>
        live.LacksFile && download.Location.EarlierRoots.Count > 0 && download.Request.Origin is not null && IsAsset(download.Request.Path)
        && download.Context.RequestHeaders["Sec-Fetch-Dest"] != "document" && (live is not FileRoute { Status: 200 } file || IsPage(file));

    /// <summary>Returns the asset in the newest version that has it, checked for takedowns; null if there is none.</summary>
    public async Task<(Download Version, FileRoute File)?> FindAsync(Download live, RouteRequest request)
    {
        foreach (var root in live.Location.EarlierRoots)
        {
            var location = await holders.LocateAsync(new() { Cid = root }, live.Context.Aborted);
            if (location.Verdict != ServingVerdict.Pinned)
                continue;
            var version = new Download(live.Context, live.Request, new(location) { WebStyle = live.Location.WebStyle });
            try
            {
                var route = await routes.ResolveAsync(version, request with { Root = location.Root.ToCid() }, isPage: true);
                if (route is FileRoute { Status: 200 } file && IsAsset($"/{file.File.Name}") && !IsPage(file))
                {
                    await takedowns.RequireAllowedAsync(version, file.Blocks, file.File.Path);
                    return (version, file);
                }

                if (!route.LacksFile)
                    return null;
            }
            catch (ContentException)
            {
                // An old version that is taken down or cannot be read must not turn the answers of the live one into errors.
                return null;
            }
        }

        return null;
    }

    // An open tab breaks only without these. Any other file, or a hidden one, may have been removed because it must not be public.
    private static bool IsAsset(string path) => !path.Contains("/.", StringComparison.Ordinal)
        && Path.GetExtension(path).ToLowerInvariant()
            is ".js" or ".mjs" or ".cjs" or ".css" or ".wasm" or ".woff" or ".woff2" or ".ttf" or ".otf" or ".ttc" or ".eot";

    private static bool IsPage(string name) => !Path.HasExtension(name) || IsHtml(ExtensionTypes.Find(name));

    private static bool IsPage(FileRoute route) => IsPage(route.File.Name)
        || route.Headers.Any(static each => each.Name.Equals("Content-Type", StringComparison.OrdinalIgnoreCase) && IsHtml(each.Value));

    private static bool IsHtml(string? type) => type?.Contains("html", StringComparison.OrdinalIgnoreCase) == true;
}
