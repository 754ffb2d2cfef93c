namespace Cluster.RestClient;

/// <summary>Files from web servers, for adding URLs.</summary>
public static class UrlDownloader
{
    /// <summary>Opens the content of a URL.</summary>
    /// <exception cref="IOException">The download failed; the message is v1.1.6's.</exception>
    public static async Task<Stream> OpenAsync(Uri url, EndpointOptions options, CancellationToken cancel)
    {
        ArgumentNullException.ThrowIfNull(url);
        HttpResponse response;
        try
        {
            response = await HttpSender.SendAsync(EndpointResolver.FromUrl(url, options), new HttpRequest("GET", url.PathAndQuery), isDownload: true, cancel);
        }
        catch (IOException e)
        {
            throw new ConnectException($"Get \"{url.OriginalString}\": {e.Message}", e) { Failure = RequestFailure.DownloadFailed };
        }

        if (response.Status is >= 200 and < 300)
            return new ResponseStream(response);
        await response.DisposeAsync();
        throw new ConnectException($"got non-2XX status code {response.Status}: {url.OriginalString}") { Failure = RequestFailure.DownloadFailed };
    }
}
