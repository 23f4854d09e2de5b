namespace Ballast.ApiServer.Tests.Groups;

public sealed class DeviceSelectorTests
{
    private const string Path = "spec.selectors[0].cel.expression: ";

    [Theory]
    [InlineData("device.driver == 'gpu.example.com' && !device.allowMultipleAllocations")]
    [InlineData("device.attributes['a.io'].ecc")]
    [InlineData("device.attributes['a.io'].model == device.attributes['b.io'].model")]
    [InlineData("device.attributes['a.io'].productName.lowerAscii().matches('^.*a100.*$')")]
    [InlineData("device.attributes['a.io']['model'].contains('100')")]
    [InlineData("device.attributes['a.io'].?model.orValue('') in ['a100', 'h100']")]
    [InlineData("device.attributes['a.io'].version.isGreaterThan(semver('1.0.0'))")]
    [InlineData("device.capacity['a.io'].memory.compareTo(quantity('32Gi')) >= 0")]
    [InlineData("cel.bind(gpu, device.attributes['a.io'], gpu.ecc && gpu.model.matches('^a'))")]
    [InlineData("device.attributes.exists(d, device.attributes[d].exists(n, n.contains('numa')))")]
    public void What_the_scheduler_can_run_is_accepted(string expression) => Assert.Empty(ErrorsOf(expression));

    [Theory]
    [InlineData("device.driver", "must evaluate to bool or the unknown type, not string")]
    [InlineData("device.color == 'red'", "compilation failed: ERROR: <input>:1:7: undefined field 'color'")]
    [InlineData("cel.bind(1, 2, true)", "compilation failed: ERROR: <input>:1:10: cel.bind() variable names must be simple identifiers")]
    public void A_mistake_is_refused(string expression, string problem) =>
        Assert.StartsWith(
            $"{Path}Invalid value: \"{expression}\": {problem}",
            Assert.Single(ErrorsOf(expression)),
            StringComparison.Ordinal
        );

    [Fact]
    public void The_cost_is_estimated_for_the_largest_device()
    {
        static string Loop(string body, int depth) => $"device.attributes.all(d{depth}, {body})";
        Assert.Empty(ErrorsOf(Enumerable.Range(0, 3).Aggregate("true", Loop)));
        Assert.Equal([Path + "Forbidden: too complex, exceeds cost limit"], ErrorsOf(Enumerable.Range(0, 4).Aggregate("true", Loop)));
    }

    [Fact]
    public void What_is_too_long_is_not_compiled() =>
        Assert.StartsWith(Path + "Too long", Assert.Single(ErrorsOf(new('x', 10 * 1024 + 1))), StringComparison.Ordinal);

    [Fact]
    public void The_selectors_of_a_claim_are_compiled_too() =>
        Assert.Equal(
            [
                "spec.devices.requests[0].exactly.selectors[0].cel.expression: Invalid value: \"1\": "
                    + "must evaluate to bool or the unknown type, not int",
            ],
            BuiltIns.CreateErrors(
                "resourceclaims",
                "spec: {devices: {requests: [{name: a, exactly: {deviceClassName: c, selectors: [{cel: {expression: '1'}}]}}]}}"
            )
        );

    private static IEnumerable<string> ErrorsOf(string expression) =>
        BuiltIns.CreateErrors("deviceclasses", $$"""spec: {selectors: [{cel: {expression: "{{expression}}"} }]}""");
}
