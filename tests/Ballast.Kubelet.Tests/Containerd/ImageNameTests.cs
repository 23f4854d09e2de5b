using Ballast.Kubelet.Containerd;

namespace Ballast.Kubelet.Tests.Containerd;

public sealed class ImageNameTests
{
    [Theory]
    [InlineData("nginx", "docker.io/library/nginx:latest")]
    [InlineData("team/app:1.2", "docker.io/team/app:1.2")]
    [InlineData("index.docker.io/nginx:1", "docker.io/library/nginx:1")]
    [InlineData("localhost/app", "localhost/app:latest")]
    [InlineData("registry:5000/app", "registry:5000/app:latest")]
    [InlineData("example.com/app:1@sha256:abc", "example.com/app@sha256:abc")]
    public void Short_names_are_completed(string given, string whole) => Assert.Equal(whole, ImageName.Qualify(given));
}
