using Amazon.S3.Model;
using Ballast.Admin;
using Ballast.Backups.Targets;

namespace Ballast.Backups.Tests.Targets;

public sealed class S3AddressTests
{
    /// <summary>The SDK says where it would send a request. Nothing is sent.</summary>
    [Theory]
    [InlineData("https://s3.example.com:9000/bucket/a/b/", "https://s3.example.com:9000/bucket", "a/b/", null)]
    [InlineData("https://s3.example.com/bucket?region=fr-par&addressing_style=virtual", "https://bucket.s3.example.com", "", "fr-par")]
    [InlineData("s3://bucket/prod?region=eu-west-1", "https://bucket.s3.eu-west-1.amazonaws.com", "prod/", "eu-west-1")]
    [InlineData("s3://my.bucket?region=cn-north-1", "https://s3.cn-north-1.amazonaws.com.cn/my.bucket", "", "cn-north-1")]
    [InlineData("https://s3.eu-west-1.amazonaws.com/bucket/prod", "https://s3.eu-west-1.amazonaws.com/bucket", "prod/", "eu-west-1")]
    [InlineData("https://bucket.s3.us-gov-west-1.amazonaws.com", "https://bucket.s3.us-gov-west-1.amazonaws.com", "", "us-gov-west-1")]
    [InlineData(
        "https://s3.dualstack.eu-west-1.amazonaws.com/bucket",
        "https://s3.dualstack.eu-west-1.amazonaws.com/bucket",
        "",
        "eu-west-1"
    )]
    [InlineData(
        "https://bucket.vpce-1.s3.us-west-2.vpce.amazonaws.com/own",
        "https://bucket.vpce-1.s3.us-west-2.vpce.amazonaws.com/own",
        "",
        "us-west-2"
    )]
    public async Task A_target_names_the_server_the_style_the_prefix_and_the_region(
        string target,
        string bucket,
        string prefix,
        string? region
    )
    {
        var address = S3Address.Parse(target);
        using var s3 = new S3Connection(address, new(null, address), new());
        var request = new ListObjectsV2Request { BucketName = address.Bucket };
        var endpoint = await s3.SendAsync(client => Task.FromResult(client.DetermineServiceOperationEndpoint(request)));
        Assert.Equal((bucket, prefix, region), (endpoint.URL.TrimEnd('/'), address.Prefix, address.Region));
    }

    [Fact]
    public void A_query_that_earlier_releases_ignored_gets_a_warning()
    {
        var address = S3Address.Parse("https://s3.example.com/bucket/prod?tab=objects");
        Assert.Equal(("bucket", "prod/"), (address.Bucket, address.Prefix));
        Assert.Contains("no setting \"tab\"", Assert.Single(address.Warnings), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("s3://bucket?regoin=eu-west-1", "a bucket has no setting \"regoin\": choose from region, profile, addressing_style")]
    [InlineData("s3://bucket?virtual", "a bucket has no setting \"virtual\": choose from region, profile, addressing_style")]
    [InlineData("s3://bucket?addressing_style=dns", "addressing_style must be path or virtual, and is \"dns\"")]
    [InlineData("s3://bucket?region=example.com/", "\"example.com/\" is not the name of a region, like eu-west-1")]
    public void A_wrong_setting_is_named(string target, string message) =>
        Assert.Equal(message, Assert.Throws<ClusterException>(() => S3Address.Parse(target)).Message);
}
