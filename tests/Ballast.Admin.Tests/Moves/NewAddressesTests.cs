using Ballast.Admin.Moves;

namespace Ballast.Admin.Tests.Moves;

public sealed class NewAddressesTests
{
    [Theory]
    [InlineData("- --listen-client-urls=https://127.0.0.1:2379,https://@:2379")]
    [InlineData("- --initial-cluster=10.0.0.1=https://@:2380,b=https://10.0.0.11:2380,c=https://110.0.0.1:2380")]
    [InlineData("- \"--backends=@:6443,[fd00::1:1]:6443,@:443\"")]
    [InlineData("kubeadm.kubernetes.io/kube-apiserver.advertise-address.endpoint: '@:6443'")]
    [InlineData("server: https://@:6444")]
    [InlineData("- --service-account-issuer=https://10.0.0.1:6443")]
    public void Only_the_ways_to_a_moved_host_change(string text)
    {
        var addresses = new NewAddresses(new Dictionary<string, string> { ["10.0.0.1"] = "10.9.0.1", ["fd00::1"] = "fd09::1" }, [], []);

        Assert.Equal(At("10.9.0.1"), addresses.In(At("10.0.0.1")));
        Assert.Equal(At("[fd09::1]"), addresses.In(At("[fd00::1]")));

        string At(string address) => text.Replace("@", address, StringComparison.Ordinal);
    }
}
