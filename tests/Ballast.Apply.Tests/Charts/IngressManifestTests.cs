using Ballast.Apply.AddOns;

namespace Ballast.Apply.Tests.Charts;

public sealed class IngressManifestTests
{
    [Fact]
    public void An_argument_of_the_file_replaces_ours_however_it_is_spelled()
    {
        const string Own = "--entryPoints.web.transport.respondingTimeouts.readTimeout=0";

        var pod = ClusterObject.In(new IngressManifest(new() { ExtraArguments = [Own] }, []).Render(), "")[^1].Pod!;

        Assert.Equal(
            ["--entrypoints.websecure.transport.respondingtimeouts.readtimeout=6h", Own],
            pod["spec"]!["containers"]![0]!["args"]!
                .AsArray()
                .GetValues<string>()
                .Where(argument => argument.Contains("timeout", StringComparison.OrdinalIgnoreCase))
        );
    }
}
